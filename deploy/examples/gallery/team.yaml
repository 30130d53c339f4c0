# A class made of others: it has all items of the classes that it includes. Apply these first.
#
#   kubectl label namespace payments var.nsclass.io/cpu=40 nsclass.io/name=team
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: team
spec:
  includes: [default-deny, sized-quota, object-counts]
