# For batch jobs: a large quota for pods that have a deadline, and a small one for all others.
#
#   kubectl label namespace reports nsclass.io/name=batch-jobs
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: batch-jobs
spec:
  resources:
    # The scope Terminating selects pods with activeDeadlineSeconds. Jobs need it in their pod template.
    - apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: with-deadline
      spec:
        scopes: [Terminating]
        hard: { requests.cpu: "100", requests.memory: 400Gi }

    - apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: without-deadline
      spec:
        scopes: [NotTerminating]
        hard: { requests.cpu: "2", requests.memory: 8Gi }

    # With these quotas, every container needs requests. These are the defaults.
    - apiVersion: v1
      kind: LimitRange
      metadata:
        name: defaults
      spec:
        limits:
          - type: Container
            defaultRequest: { cpu: 500m, memory: 1Gi }
