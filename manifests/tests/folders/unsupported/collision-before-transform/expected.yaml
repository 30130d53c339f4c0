verdict: "False"
reason: ConflictingNamespace
message: "b.yaml#1: ConfigMap x has the namespace default, but kustomization.yaml replaces it with team-a; set overlays to Allowed (--overlays), or else remove metadata.namespace, change it to team-a, or remove the file from that kustomization (and 1 more)"
findings:
- "Refusal ConflictingNamespace: b.yaml#1: ConfigMap x has the namespace default, but kustomization.yaml replaces it with team-a; set overlays to Allowed (--overlays), or else remove metadata.namespace, change it to team-a, or remove the file from that kustomization"
- "Refusal DuplicateIdentity: b.yaml#1: kustomize treats ConfigMap x as the same object as a.yaml#1; rename or remove one of the two"
documents:
- document: "a.yaml#1"
  raw: "v1 ConfigMap x"
  effective: "v1 ConfigMap team-a/x"
  source: Kustomize
  from: "kustomization.yaml"
- document: "b.yaml#1"
  raw: "v1 ConfigMap default/x"
  effective: "v1 ConfigMap default/x"
  source: Explicit
