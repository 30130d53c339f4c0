apiVersion: nsclass.io/v1alpha1
kind: NamespaceTeam
metadata: { name: shop }
spec:
  inputs: { developers: [shop-devs] }
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: { nsclass.io/name: team-space, nsclass.io/team: shop }
