verdict: "False"
reason: InvalidEntry
message: "kustomization.yaml: the entry \"https://git.example.com/org/base//deploy?ref=v1\" of resources is remote; set overlays to Allowed (--overlays), or else copy it into the folder and use the local path"
findings:
- "Refusal InvalidEntry: kustomization.yaml: the entry \"https://git.example.com/org/base//deploy?ref=v1\" of resources is remote; set overlays to Allowed (--overlays), or else copy it into the folder and use the local path"
documents:
- document: "web.yaml#1"
  raw: "apps/v1 Deployment web"
  effective: "apps/v1 Deployment team-a/web"
  source: Kustomize
  from: "kustomization.yaml"
