verdict: "False"
reason: InvalidEntry
message: "kustomization.yaml: the entry \"https://raw.githubusercontent.com/argoproj/argo-cd/stable/manifests/install.yaml\" of resources is remote; set overlays to Allowed (--overlays), or else copy it into the folder and use the local path"
findings:
- "Refusal InvalidEntry: kustomization.yaml: the entry \"https://raw.githubusercontent.com/argoproj/argo-cd/stable/manifests/install.yaml\" of resources is remote; set overlays to Allowed (--overlays), or else copy it into the folder and use the local path"
documents:
