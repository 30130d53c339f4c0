# For namespaces with shared services of the platform: an account for the deployment pipeline with exactly the
# permissions that it needs, information for pods about their namespace, and a limit for voluntary disruptions.
#
# For a class with grants (Role, RoleBinding), the controller must have the granted permissions itself, or the RBAC
# verbs escalate and bind. Otherwise, these items are Forbidden, and only the others are applied.
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: shared-services
spec:
  # These namespaces already had such objects before the class. Those that are as their item says are taken over.
  adoption: IfEqual
  resources:
    - apiVersion: v1
      kind: ServiceAccount
      metadata:
        name: deployer
      # Pods do not get the token automatically. Clients that need one must request it.
      automountServiceAccountToken: false

    - apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata:
        name: deployer
      rules:
        - apiGroups: [apps]
          resources: [deployments]
          verbs: [get, list, watch, patch]
        - apiGroups: [""]
          resources: [pods, pods/log]
          verbs: [get, list, watch]

    # The order of items does not matter: guardrails are applied first, and grants last. Grants are removed first.
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        name: deployer
      roleRef:
        apiGroup: rbac.authorization.k8s.io
        kind: Role
        name: deployer
      subjects:
        - kind: ServiceAccount
          name: deployer
          # The operator sets only metadata.namespace, so the namespace of a subject must be written. This variable
          # always has a value.
          namespace: "{{ .Namespace.Name }}"

    # String values at any level can contain variables, alone or within text. Values are inserted unchanged, including
    # quotes and newlines, and are never parsed as YAML.
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: about-this-namespace
      data:
        namespace: "{{ .Namespace.Name }}"
        class: "{{ .Class.Name }}"
        owner: '{{ .Namespace.Labels.example.com/owner | default "platform-team" }}'
        runbook: 'https://runbooks.example.com/{{ .Namespace.Name }}?owner={{ .Namespace.Labels.example.com/owner | default "platform-team" }}'
        # This produces two literal opening braces, for templates of another tool.
        greeting: 'Hello {{ "{{" }} .Name }}'

    # Keeps at least one of the pods with this label running while nodes are drained.
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata:
        name: keep-one
      spec:
        minAvailable: 1
        selector:
          matchLabels:
            example.com/tier: shared
