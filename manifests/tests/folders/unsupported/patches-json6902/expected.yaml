verdict: "False"
reason: UnsupportedKustomization
message: "kustomization.yaml: patchesJson6902 changes manifests in a way that cannot be written back; set overlays to Allowed (--overlays), or else remove patchesJson6902, or keep this directory out of the target's path"
findings:
- "Refusal UnsupportedKustomization: kustomization.yaml: patchesJson6902 changes manifests in a way that cannot be written back; set overlays to Allowed (--overlays), or else remove patchesJson6902, or keep this directory out of the target's path"
documents:
- document: "web.yaml#1"
  raw: "apps/v1 Deployment web"
  effective: null
  source: None
