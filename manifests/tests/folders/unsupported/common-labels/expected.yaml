verdict: "False"
reason: UnsupportedKustomization
message: "kustomization.yaml: commonLabels changes manifests in a way that cannot be written back; set overlays to Allowed (--overlays), or else remove commonLabels, or keep this directory out of the target's path"
findings:
- "Refusal UnsupportedKustomization: kustomization.yaml: commonLabels changes manifests in a way that cannot be written back; set overlays to Allowed (--overlays), or else remove commonLabels, or keep this directory out of the target's path"
documents:
- document: "web.yaml#1"
  raw: "apps/v1 Deployment web"
  effective: null
  source: None
