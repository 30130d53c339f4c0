# Each case is a policy, as its difference from one that gives every namespace the ConfigMap `a`. Without `rules`, it is a
# GeneratingPolicy. The namespaces are t-prod (env=prod), t-dev (env=dev, and the annotation users=X,Y), empty (env=) and bare.
rules:
- match: { resources: { kinds: [Namespace], names: [t-*] } }
  exclude: { any: [{ resources: { namespaces: ["*-dev"] } }, { resources: { kinds: [Pod] } }] }
gives: t-prod/a
---
rules:
- match:
    any:
    - resources: { kinds: [Namespace], name: bare }
    - resources: { kinds: [v1/Namespace], selector: { matchLabels: { env: "?*" } } }
gives: t-prod/a t-dev/a bare/a
---
rules:
- exclude: { all: [{ resources: { names: [t-*] } }, { resources: { kinds: ["*"], selector: { matchLabels: { env: dev } } } }] }
gives: t-prod/a empty/a bare/a
---
rules:
- exclude: { resources: { selector: { matchExpressions: [{ key: env, operator: Exists }] } } }
gives: bare/a
---
# Without a default, a missing label is an error in Kyverno.
rules:
- preconditions: [{ key: "{{ request.object.metadata.labels.env }}", operator: NotEquals, value: dev }]
gives: t-prod/a empty/a
---
rules:
- preconditions: [{ key: "{{ request.object.metadata.labels.env || '' }}", operator: AnyNotIn, value: [dev] }]
gives: t-prod/a empty/a bare/a
---
rules:
- preconditions: [{ key: "{{ request.object.metadata.labels.env || 'dev' }}", operator: Equals, value: dev }]
gives: t-dev/a empty/a bare/a
---
rules:
- preconditions:
    any:
    - { key: "{{ request.object.metadata.labels.env }}", operator: Equals, value: prod }
    - { key: "{{ starts_with(request.name, 't-') }}", operator: Equals, value: false }
gives: t-prod/a empty/a
---
# One object in two variants.
rules:
- preconditions: [{ key: "{{ request.object.metadata.labels.env }}", operator: Equals, value: dev }]
- match: { resources: { kinds: [Namespace], selector: { matchLabels: { env: prod } } } }
gives: t-prod/a t-dev/a
---
rules:
- context: [{ name: stage, variable: { jmesPath: request.object.metadata.labels.env, default: none } }]
  preconditions: [{ key: "{{ stage }}", operator: In, value: [none, dev] }]
  generate: { name: "a-{{ stage }}" }
gives: t-dev/a-dev bare/a-none
---
rules:
- generate:
    foreach:
    - list: request.object.metadata.annotations.users | split(@, ',')
      kind: ConfigMap
      namespace: "{{ request.name }}"
      name: "{{ to_lower(element) }}"
gives: t-dev/x t-dev/y
---
rules:
- match: { resources: { kinds: [Namespace], name: bare } }
  generate:
    foreach:
    - list: "['a', 'b', 'c']"
      preconditions: [{ key: "{{ element }}", operator: NotEquals, value: b }]
      kind: NetworkPolicy
      namespace: "{{ request.name }}"
      name: "{{ element }}{{ elementIndex }}"
gives: bare/a0 bare/c2
---
# As the API server stores it.
rules:
- { exclude: { resources: {} }, mutate: {}, skipBackgroundRequests: true, generate: { clone: {}, cloneList: {} } }
gives: t-prod/a t-dev/a empty/a bare/a
---
spec: { applyRules: One }
rules:
- match: { resources: { kinds: [Namespace], name: bare } }
- generate: { name: b }
gives: bare/a
refuses: spec.applyRules
---
rules:
- match: { resources: { kinds: [Namespace], names: 3 } }
- {}
gives: t-prod/a t-dev/a empty/a bare/a
refuses: "spec.rules[0]: invalid type"
---
rules:
- match: { resources: { kinds: [Namespace], namespaceSelector: {} } }
refuses: match.resources.namespaceSelector
---
rules:
- match: { resources: { kinds: [Namespace], selector: { matchLabel: { env: dev } } } }
refuses: selector.matchLabel;
---
rules:
- match: { resources: { kinds: [Namespace], selector: { matchLabels: { env: p* } } } }
refuses: only names can be patterns
---
rules:
- match: { resources: { kinds: [Namespace], annotations: { a: b } } }
refuses: it matches annotations
---
rules:
- match: { resources: { kinds: [Namespace], operations: [UPDATE] } }
refuses: UPDATE without CREATE
---
rules:
- match: { resources: { kinds: [Namespace], operations: [DELETE] } }
refuses: DELETE
---
rules:
- preconditions: [{ key: "{{ request.operation }}", operator: Equals, value: DELETE }]
refuses: DELETE
---
rules:
- preconditions: { key: "{{ request.object.metadata.labels.env }}", operator: Equals, value: dev }
refuses: preconditions
---
rules:
- celPreconditions: [{ expression: "false" }]
refuses: celPreconditions
---
spec: { webhookConfiguration: { matchConditions: [{ expression: "false" }] } }
rules:
- {}
refuses: matchConditions
---
beside: { kind: PolicyException, metadata: { name: e }, spec: { exceptions: [{ policyName: p, ruleNames: ["*"] }] } }
rules:
- {}
refuses: PolicyException e
---
spec:
  variables: [{ name: ns, expression: object.metadata.name }]
  matchConditions: [{ name: c, expression: "has(object.metadata.labels.env) && !['empty'].exists(n, n == object.metadata.name)" }]
  generate:
  - expression: >-
      generator.Apply(variables.ns,
      [{"apiVersion": dyn("v1"), "kind": dyn("ConfigMap"), "metadata": dyn({"name": "a-" + object.metadata.labels.env})}])
gives: t-prod/a-prod t-dev/a-dev
---
spec:
  generate:
  - expression: >-
      generator.Apply(object.metadata.name, object.metadata.labels[?"env"].orValue("dev") != "dev"
      ? [] : [resource.Get("v1", "secrets", "platform", "login")])
gives: t-dev/login bare/login
---
spec:
  generate:
  - expression: >-
      generator.Apply("other", [{"apiVersion": dyn("v1"), "kind": dyn("ConfigMap"), "metadata": dyn({"name": "a"})}])
refuses: a name there that differs
---
spec:
  matchConditions: [{ name: user, expression: "request.userInfo.username == 'a'" }]
  generate:
  - expression: >-
      generator.Apply(object.metadata.name, [])
refuses: the match condition user
---
rules:
- generate:
    foreach:
    - list: split(request.object.metadata.labels.env, ',')[?@ != 'dev']
      kind: ConfigMap
      namespace: "{{ request.name }}"
      name: "{{ element }}"
gives: t-prod/prod
---
rules:
- generate: { foreach: [{ list: "split(request.object.metadata.annotations.users, ',')[?@ != 'X']" }] }
refuses: a class has no variable for
---
spec: { variables: [{ name: nested, expression: "[1].all(a, [1].all(b, true))" }] }
refuses: the variable nested
---
spec:
  matchConstraints:
    resourceRules: [{ apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [namespaces] }]
    namespaceSelector: { matchExpressions: [{ key: env, operator: In, values: [prod, dev] }] }
    objectSelector: { matchExpressions: [{ key: env, operator: NotIn, values: [dev] }] }
  variables: [{ name: ns, expression: object.metadata.name }]
  generate:
  - template:
      interpolate: cel
      value: |
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: a-(( object.metadata.labels.env ))
          namespace: (( variables.ns ))
        ---
        { apiVersion: v1, kind: ConfigMap, metadata: { name: off, namespace: (( variables.ns )) } }
gives: t-prod/a-prod t-prod/off
---
spec:
  generate:
  - template: { value: "{ apiVersion: v1, kind: ConfigMap, metadata: { name: a, namespace: (( object.metadata.name )) } }" }
refuses: it generates objects in namespace (( object.metadata.name ))
---
spec:
  generate:
  - template: { value: "{ apiVersion: v1, kind: ConfigMap, metadata: { name: a } }" }
refuses: it names no namespace for its ConfigMap
---
spec: { generate: [{ chart: a }] }
refuses: spec.generate[0].chart; keep the rule in Kyverno
