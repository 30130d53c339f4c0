apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: { nsclass.io/name: team-space }
  annotations: { var.nsclass.io/developers: shop-devs }
