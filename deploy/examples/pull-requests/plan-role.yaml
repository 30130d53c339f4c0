# What a job needs to run nsclass plan for pull requests. Give the job an identity in the group nsclass-plan.
#
# These roles change nothing, but they show the environment of every pod, every ConfigMap, and all that your classes and teams contain.
# Do not give them to a job that runs code from a pull request before it is reviewed.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: nsclass-plan
rules:
  # What the classes give each namespace now.
  - { apiGroups: [nsclass.io], resources: [namespaceclasses, namespaceclassbindings, namespaceteams], verbs: [list] }
  - { apiGroups: [""], resources: [namespaces], verbs: [list] }
  # Which roles and limits would be lost, also outside classes.
  - { apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles, clusterrolebindings, roles, rolebindings], verbs: [list] }
  - { apiGroups: [""], resources: [resourcequotas, limitranges], verbs: [list] }
  # What a network policy would cut.
  - { apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: nsclass-plan
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: nsclass-plan }
subjects:
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: nsclass-plan }
---
# The operator's configuration, and the revisions that namespaces have during a rollout.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: nsclass-plan
  namespace: nsclass-system
rules:
  - { apiGroups: [""], resources: [configmaps], verbs: [list] }
  - { apiGroups: [nsclass.io], resources: [namespaceclassrevisions], verbs: [list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: nsclass-plan
  namespace: nsclass-system
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: nsclass-plan }
subjects:
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: nsclass-plan }
---
# The DNS Service and its pods. On OpenShift, copy this role and its binding to the namespace openshift-dns.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: nsclass-plan-dns
  namespace: kube-system
rules:
  - { apiGroups: [""], resources: [services, pods], verbs: [list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: nsclass-plan-dns
  namespace: kube-system
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: nsclass-plan-dns }
subjects:
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: nsclass-plan }
---
# Only --fail-on workloads needs the rest of this file. It is the part that shows the pods and ConfigMaps of teams.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: nsclass-plan-workloads
rules:
  # The workloads that limits apply to.
  - { apiGroups: [""], resources: [pods, persistentvolumeclaims, services], verbs: [list] }
  - { apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [list] }
  - { apiGroups: [batch], resources: [cronjobs], verbs: [list] }
  # Other objects that quotas often count. Add the kinds that your quotas count, but not Secrets.
  - { apiGroups: [""], resources: [configmaps, replicationcontrollers], verbs: [list] }
  - { apiGroups: [apps], resources: [replicasets], verbs: [list] }
  - { apiGroups: [batch], resources: [jobs], verbs: [list] }
  - { apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: nsclass-plan-workloads
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: nsclass-plan-workloads }
subjects:
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: nsclass-plan }
