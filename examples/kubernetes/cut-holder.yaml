# A scenario of lockcheck, not an object of Kubernetes. Run it in this folder:
#   lockcheck verify cut-holder.yaml --backend redis --endpoints redis://redis:6379 --allow-remote \
#     --client 'kubectl exec -i lock-{client} -- lockcheck agent ./my-lock'
name: cut-holder-by-chaos-mesh
summary: A is partitioned from Redis while it holds the lock, until B holds it
why: |
  A is cut off, but its own clock tells it when its lease ends.
clients: [A, B]
alone: true # other runs would use the same pods
ttl: 10s # longer than Chaos Mesh takes to inject the fault
steps:
  - {client: A, do: acquire}
  - fault: command
    on: A
    with:
      inject: sed "s/CLIENT/$LOCKCHECK_TARGET/g" cut-client.yaml | kubectl apply -f -
      proof: kubectl wait --for=condition=AllInjected --timeout=1s networkchaos/cut-$LOCKCHECK_TARGET
      heal: kubectl delete --ignore-not-found networkchaos/cut-$LOCKCHECK_TARGET
  - {client: B, do: acquire, within: 20 ttl}
  - {client: A, do: check, may_fail: true}
  - {heal: command}
  - {client: B, do: release, may_fail: true}
excuse: # A cannot know better if it keeps no deadline
  - properties: [mutex]
    without: [lost, deadline]
    unnoticeable: true
    why: nobody tells A that its lease has ended
expect:
  - traits: lease
    properties: {lease: held}
