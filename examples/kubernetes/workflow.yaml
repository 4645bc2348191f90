# Chaos Mesh injects faults one after another. Apply it while the Job of watch.yaml runs, which
# has the verdict: a Workflow counts as accomplished even if one of its Tasks has failed.
apiVersion: chaos-mesh.org/v1alpha1
kind: Workflow
metadata: {name: lock-under-chaos}
spec:
  entry: faults
  templates:
    - name: faults
      templateType: Serial
      deadline: 5m
      children: [slow-redis, kill-redis]
    - name: slow-redis
      templateType: NetworkChaos
      deadline: 1m
      networkChaos:
        action: delay
        mode: all
        selector: {labelSelectors: {app: redis}}
        delay: {latency: 500ms}
    - name: kill-redis
      templateType: PodChaos
      deadline: 1m
      podChaos:
        action: pod-failure
        mode: all
        selector: {labelSelectors: {app: redis}}
