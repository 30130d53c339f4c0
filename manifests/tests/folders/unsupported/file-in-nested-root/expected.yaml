verdict: "False"
reason: ReachedTwice
message: "jobs/cron.yaml: it is included by both jobs/kustomization.yaml and kustomization.yaml; set overlays to Allowed (--overlays), or else list it in one kustomization only, because a document can describe only one live object"
findings:
- "Refusal ReachedTwice: jobs/cron.yaml: it is included by both jobs/kustomization.yaml and kustomization.yaml; set overlays to Allowed (--overlays), or else list it in one kustomization only, because a document can describe only one live object"
documents:
- document: "jobs/cron.yaml#1"
  raw: "v1 ConfigMap cron"
  effective: "v1 ConfigMap team-a/cron"
  source: Kustomize
  from: "jobs/kustomization.yaml"
- document: "web.yaml#1"
  raw: "apps/v1 Deployment web"
  effective: "apps/v1 Deployment team-a/web"
  source: Kustomize
  from: "kustomization.yaml"
