# Test policies, one for each common shape of a generate rule that namespaces trigger.
---
# One synchronized object.
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: { name: neighbours }
spec:
  rules:
  - name: same-namespace
    match: { any: [{ resources: { kinds: [Namespace] } }] }
    generate:
      apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      name: neighbours-only
      namespace: "{{request.object.metadata.name}}"
      synchronize: true
      data:
        spec: { podSelector: {}, ingress: [{ from: [{ podSelector: {} }] }] }
---
# An object that is created once, with nested lists.
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: { name: scraping }
spec:
  rules:
  - name: metrics-port
    match: { any: [{ resources: { kinds: [Namespace] } }] }
    generate:
      apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      name: from-monitoring
      namespace: "{{request.object.metadata.name}}"
      synchronize: false
      data:
        spec:
          podSelector: { matchLabels: {} }
          ingress:
          - from: [{ namespaceSelector: { matchLabels: { purpose: monitoring } } }]
            ports: [{ protocol: TCP, port: 9102 }]
---
# Two rules, with quantities.
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: { name: storage }
spec:
  rules:
  - name: total
    match: { any: [{ resources: { kinds: [Namespace] } }] }
    generate:
      apiVersion: v1
      kind: ResourceQuota
      name: storage
      namespace: "{{request.object.metadata.name}}"
      synchronize: true
      data:
        spec: { hard: { persistentvolumeclaims: '6', requests.storage: 90Gi } }
  - name: each-claim
    match: { any: [{ resources: { kinds: [Namespace] } }] }
    generate:
      apiVersion: v1
      kind: LimitRange
      name: claim-size
      namespace: "{{request.object.metadata.name}}"
      synchronize: true
      data:
        spec: { limits: [{ type: PersistentVolumeClaim, min: { storage: 100Mi }, max: { storage: 30Gi } }] }
---
# A rule that depends on the user of the request.
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: { name: creator }
spec:
  background: false
  rules:
  - name: may-view
    match: { any: [{ resources: { kinds: [Namespace] } }] }
    exclude: { any: [{ clusterRoles: [provisioner] }] }
    generate:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      name: "viewer-{{request.userInfo.username}}"
      namespace: "{{request.object.metadata.name}}"
      synchronize: true
      data:
        roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view }
        subjects: [{ kind: User, name: "{{request.userInfo.username}}" }]
---
# A label with a quoted key in the selector, in names and in a grant. The name under `data` is overridden.
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: { name: squad-pipeline }
spec:
  rules:
  - name: account
    match:
      any:
      - resources:
          kinds: [Namespace]
          selector: { matchLabels: { example.com/squad: "?*" } }
    generate:
      apiVersion: v1
      kind: ServiceAccount
      name: '{{request.object.metadata.labels."example.com/squad"}}'
      namespace: "{{request.object.metadata.name}}"
      synchronize: false
      data:
        metadata:
          labels: { owner: '{{request.object.metadata.labels."example.com/squad"}}' }
  - name: may-deploy
    match:
      any:
      - resources:
          kinds: [Namespace]
          selector: { matchLabels: { example.com/squad: "?*" } }
    generate:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      name: '{{request.object.metadata.labels."example.com/squad"}}-deploys'
      namespace: "{{request.object.metadata.name}}"
      synchronize: false
      data:
        metadata: { name: overridden, namespace: "{{request.object.metadata.name}}" }
        roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit }
        subjects:
        - kind: ServiceAccount
          name: '{{request.object.metadata.labels."example.com/squad"}}'
          namespace: "{{request.object.metadata.name}}"
        - kind: Group
          name: 'squads:{{request.object.metadata.labels."example.com/squad"}}:{{request.object.metadata.name}}'
---
# A custom resource with an empty spec.
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: { name: tracing }
spec:
  rules:
  - name: sampler
    match: { any: [{ resources: { kinds: [Namespace] } }] }
    generate:
      apiVersion: tracing.example.com/v1
      kind: Sampler
      name: standard
      namespace: "{{request.object.metadata.name}}"
      synchronize: true
      data: { spec: {} }
---
# An object in another namespace, with an API call and a precondition.
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: { name: billing }
spec:
  rules:
  - name: open-account
    match:
      any:
      - resources:
          kinds: [Namespace]
          selector: { matchExpressions: [{ key: plan, operator: In, values: [monthly, yearly] }] }
    context:
    - name: accounts
      apiCall: { urlPath: /apis/billing.example.com/v1/accounts, jmesPath: length(items) }
    preconditions: { any: [{ key: "{{ accounts }}", operator: LessThan, value: 500 }] }
    generate:
      apiVersion: billing.example.com/v1
      kind: Account
      name: "{{ request.namespace }}"
      namespace: finance
      data:
        spec: { plan: "{{ request.object.metadata.labels.plan }}" }
---
# An object with labels, for existing namespaces too.
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: { name: support }
spec:
  generateExisting: true
  rules:
  - name: hours
    match: { any: [{ resources: { kinds: [Namespace] } }] }
    generate:
      apiVersion: v1
      kind: ConfigMap
      name: support
      namespace: "{{request.object.metadata.name}}"
      synchronize: true
      data:
        metadata: { labels: { audience: tenants } }
        data: { hours: weekdays }
---
# A copy.
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: { name: proxy }
spec:
  rules:
  - name: login
    match: { any: [{ resources: { kinds: [Namespace] } }] }
    generate:
      apiVersion: v1
      kind: Secret
      name: proxy-login
      namespace: "{{request.object.metadata.name}}"
      synchronize: true
      clone: { namespace: platform, name: proxy-login }
