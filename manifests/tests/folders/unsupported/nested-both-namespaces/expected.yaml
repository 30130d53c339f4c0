verdict: "False"
reason: AmbiguousNamespace
message: "base/kustomization.yaml: it assigns the namespace team-b, and kustomization.yaml, which includes it, assigns team-a; set overlays to Allowed (--overlays), or else keep one of the two namespaces (and 1 more)"
findings:
- "Refusal AmbiguousNamespace: base/kustomization.yaml: it assigns the namespace team-b, and kustomization.yaml, which includes it, assigns team-a; set overlays to Allowed (--overlays), or else keep one of the two namespaces"
- "Refusal AmbiguousNamespace: base/web.yaml#1: Deployment web gets several namespaces: team-a (from kustomization.yaml), team-b (from base/kustomization.yaml); set overlays to Allowed (--overlays), or else assign the namespace in only one of these kustomizations"
documents:
- document: "base/web.yaml#1"
  raw: "apps/v1 Deployment web"
  effective: null
  source: None
  diagnostic: ambiguous-namespace
