verdict: "False"
reason: InvalidEntry
message: "kustomization.yaml: the entry \"../outside\" of resources leads out of the folder; set overlays to Allowed (--overlays), or else move it into the folder, or widen the target's path to a directory that contains both (and 4 more)"
findings:
- "Refusal InvalidEntry: kustomization.yaml: the entry \"../outside\" of resources leads out of the folder; set overlays to Allowed (--overlays), or else move it into the folder, or widen the target's path to a directory that contains both"
- "Refusal InvalidEntry: kustomization.yaml: the entry \"./a.yaml\" of resources refers to the same path as another entry; keep one of them"
- "Refusal InvalidEntry: kustomization.yaml: the entry \"/etc/passwd\" of resources is an absolute path; use a path relative to the kustomization"
- "Refusal InvalidEntry: kustomization.yaml: the entry \"missing.yaml\" of resources refers to a path that does not exist; add the file, or remove the entry"
- "Refusal InvalidEntry: kustomization.yaml: the entry \"plain\" of resources refers to a directory without a kustomization; add a kustomization.yaml to it"
documents:
- document: "a.yaml#1"
  raw: "v1 ConfigMap a"
  effective: "v1 ConfigMap team-a/a"
  source: Kustomize
  from: "kustomization.yaml"
- document: "plain/b.yaml#1"
  raw: "v1 ConfigMap team-a/b"
  effective: "v1 ConfigMap team-a/b"
  source: Explicit
