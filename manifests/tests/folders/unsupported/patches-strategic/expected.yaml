verdict: "False"
reason: UnsupportedKustomization
message: "kustomization.yaml: patchesStrategicMerge changes manifests in a way that cannot be written back; set overlays to Allowed (--overlays), or else remove patchesStrategicMerge, or keep this directory out of the target's path"
findings:
- "Refusal UnsupportedKustomization: kustomization.yaml: patchesStrategicMerge changes manifests in a way that cannot be written back; set overlays to Allowed (--overlays), or else remove patchesStrategicMerge, or keep this directory out of the target's path"
documents:
- document: "patch.yaml#1"
  raw: "apps/v1 Deployment team-a/web"
  effective: "apps/v1 Deployment team-a/web"
  source: Explicit
- document: "web.yaml#1"
  raw: "apps/v1 Deployment web"
  effective: null
  source: None
