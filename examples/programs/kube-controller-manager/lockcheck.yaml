# yaml-language-server: $schema=../../../docs/program.schema.json
# Needs kube-controller-manager (from conda-forge) on PATH.
# Finding (1.34.3, fault freeze): it works for about nine seconds beside its successor. After a cut, it stops in time.
# docs/findings.md has the cause, which is in client-go.
name: kube-controller-manager
backend: kubernetes
ttl: 15s # its default
program: |
  export KUBECONFIG={dir}/{copy}.yaml
  kubectl config set-cluster test --server https://{address} --insecure-skip-tls-verify
  kubectl config set-credentials test --token {password}
  kubectl config set-context test --cluster test --user test
  kubectl config use-context test
  exec kube-controller-manager --kubeconfig $KUBECONFIG --secure-port 0 --bind-address 127.0.0.1 --controllers replicaset -v 4
ready: (?i)attempting to acquire
work: Finished syncing
# An idle controller shows nothing, so keep changing a ReplicaSet.
load: |
  n=$(($(date +%s) % 100000))
  curl -fsSk --oauth2-bearer {password} -X PATCH -H Content-Type:application/apply-patch+yaml -o /dev/null \
    "https://{address}/apis/apps/v1/namespaces/default/replicasets/load?fieldManager=test" \
    -d "{apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: load, annotations: {by: '$$'}}, spec: {replicas: 0, minReadySeconds: $n,
      selector: {matchLabels: {app: load}}, template: {metadata: {labels: {app: load}}, spec: {containers: [{name: none, image: none}]}}}}"
