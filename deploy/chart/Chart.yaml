apiVersion: v2
name: nsclass
description: Puts the objects of a NamespaceClass into labelled namespaces, and keeps them there
type: application
version: 0.15.0
appVersion: 0.15.0
kubeVersion: ">=1.33.0-0"
keywords: [namespaces, multi-tenancy, policy]
