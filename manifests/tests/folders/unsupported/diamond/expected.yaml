verdict: "False"
reason: ReachedTwice
message: "base/kustomization.yaml: it is a base that left/kustomization.yaml and right/kustomization.yaml share, so a change to it would change both; set overlays to Allowed (--overlays), or else give each its own copy"
findings:
- "Refusal ReachedTwice: base/kustomization.yaml: it is a base that left/kustomization.yaml and right/kustomization.yaml share, so a change to it would change both; set overlays to Allowed (--overlays), or else give each its own copy"
documents:
- document: "base/web.yaml#1"
  raw: "apps/v1 Deployment web"
  effective: "apps/v1 Deployment team-a/web"
  source: Kustomize
  from: "kustomization.yaml"
