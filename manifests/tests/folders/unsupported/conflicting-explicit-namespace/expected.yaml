verdict: "False"
reason: ConflictingNamespace
message: "web.yaml#1: Deployment web has the namespace team-b, but kustomization.yaml replaces it with team-a; set overlays to Allowed (--overlays), or else remove metadata.namespace, change it to team-a, or remove the file from that kustomization"
findings:
- "Refusal ConflictingNamespace: web.yaml#1: Deployment web has the namespace team-b, but kustomization.yaml replaces it with team-a; set overlays to Allowed (--overlays), or else remove metadata.namespace, change it to team-a, or remove the file from that kustomization"
documents:
- document: "web.yaml#1"
  raw: "apps/v1 Deployment team-b/web"
  effective: "apps/v1 Deployment team-b/web"
  source: Explicit
