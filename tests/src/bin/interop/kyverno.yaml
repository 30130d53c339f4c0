# The class and Kyverno give the same objects.
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: { name: escapes }
spec:
  rules:
  - name: script
    match: { any: [{ resources: { kinds: [Namespace] } }] }
    generate:
      apiVersion: v1
      kind: ConfigMap
      name: script
      namespace: "{{request.object.metadata.name}}"
      synchronize: true
      data:
        data:
          references: 'run \$(POD) \$(A)\$(B) \\$(C)'
          with-a-space: '\$(date +%s) $(date +%s)'
          braces: '\{{ .Values.name }}'
---
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: { name: variables }
spec:
  rules:
  - name: about
    match: { any: [{ resources: { kinds: [Namespace] } }] }
    generate:
      apiVersion: v1
      kind: ConfigMap
      name: about
      namespace: "{{request.object.metadata.name}}"
      synchronize: true
      data:
        metadata: { labels: { of: "{{request.object.metadata.name}}" } }
        data:
          team: "{{ request.object.metadata.labels.team || 'none' }}"
          in-a-text: "replicas={{ request.object.metadata.labels.replicas || `1` }}"
          as-text: "{{ to_string(request.object.metadata.labels.replicas || `1`) }}"
          functions: "{{ to_upper(replace_all(request.object.metadata.name, '-', '_')) }}"
---
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: { name: scalars }
spec:
  rules:
  - name: budget
    match: { any: [{ resources: { kinds: [Namespace] } }] }
    generate:
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      name: budget
      namespace: "{{request.object.metadata.name}}"
      synchronize: true
      data:
        spec: { minAvailable: 1, selector: { matchLabels: { tier: "1" } } }
---
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: { name: conditions }
spec:
  rules:
  - name: everywhere
    match: { any: [{ resources: { kinds: [Namespace] } }] }
    generate:
      apiVersion: v1
      kind: ConfigMap
      name: everywhere
      namespace: "{{request.object.metadata.name}}"
      synchronize: true
      data:
        data: { a: b }
  - name: by-name
    match: { any: [{ resources: { kinds: [Namespace], names: ["*-prod"] } }] }
    generate:
      apiVersion: v1
      kind: ConfigMap
      name: by-name
      namespace: "{{request.object.metadata.name}}"
      synchronize: true
      data:
        data: { a: b }
  - name: excluded
    match: { any: [{ resources: { kinds: [Namespace] } }] }
    exclude: { any: [{ resources: { selector: { matchLabels: { example.com/tier: gold } } } }] }
    generate:
      apiVersion: v1
      kind: ConfigMap
      name: excluded
      namespace: "{{request.object.metadata.name}}"
      synchronize: true
      data:
        data: { a: b }
  - name: precondition
    match: { any: [{ resources: { kinds: [Namespace] } }] }
    preconditions:
      all: [{ key: "{{ request.object.metadata.labels.\"example.com/tier\" || '' }}", operator: NotEquals, value: gold }]
    generate:
      apiVersion: v1
      kind: ConfigMap
      name: precondition
      namespace: "{{request.object.metadata.name}}"
      synchronize: true
      data:
        data: { a: b }
---
# Refused by the import.
---
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: { name: number }
spec:
  rules:
  - name: budget
    match: { any: [{ resources: { kinds: [Namespace] } }] }
    generate:
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      name: budget
      namespace: "{{request.object.metadata.name}}"
      synchronize: true
      data:
        spec: { minAvailable: "{{ request.object.metadata.annotations.least || `1` }}" }
---
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata: { name: reference }
spec:
  rules:
  - name: script
    match: { any: [{ resources: { kinds: [Namespace] } }] }
    generate:
      apiVersion: v1
      kind: ConfigMap
      name: script
      namespace: "{{request.object.metadata.name}}"
      synchronize: true
      data:
        data: { a: 'run $(POD)' }
