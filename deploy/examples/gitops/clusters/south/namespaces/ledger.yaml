apiVersion: v1
kind: Namespace
metadata:
  name: ledger
  labels: { nsclass.io/name: team-space }
  annotations: { var.nsclass.io/developers: ledger-devs }
