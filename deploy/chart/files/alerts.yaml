# Alerts for an installation. The chart puts them into a PrometheusRule (metrics.prometheusRule.enabled). For a Prometheus without an
# operator, add this file to rule_files. The labels namespace and app_kubernetes_io_instance distinguish installations; the ServiceMonitor
# of the chart adds them. With a single installation, they are not needed. `cargo generate` writes a section in docs/reference/alerts.md for each
# alert, and the reasons that NsclassNamespacesFailing leaves out.
groups:
- name: nsclass
  rules:
  - alert: NsclassNoLeader
    expr: |
      max by (namespace, app_kubernetes_io_instance) (nsclass_leader) == 0
      or absent(nsclass_leader)
    for: 2m
    labels:
      severity: critical
    annotations:
      summary: There is no leading controller.
      description: >-
        For two minutes, no replica of the controller of {{ or $labels.app_kubernetes_io_instance "nsclass" }} has been the
        leader, or none has been scraped. Namespaces are not updated, repaired or cleaned up, and built-in certificates are not
        issued or renewed. Existing objects are kept.
      runbook: >-
        Check the controller's pods: kubectl get pods -A -l
        app.kubernetes.io/name=nsclass,app.kubernetes.io/component=controller. If a pod keeps restarting, the last line of its
        log says why. Otherwise read /readyz?verbose of each pod. A replica takes the Lease only after it has listed
        namespaces, classes and bindings; the webhook's certificates wait for that too. If the write of the Lease is refused,
        restore the controller's role, or exempt the controller from the policy that the message names. If that write times
        out, look for a slow admission webhook of another tool that matches Leases. On the Lease
        nsclass-controller-INSTANCE in the namespace of the pods, the annotation nsclass.io/released means that
        an admin ran nsclass release; nsclass release --undo reverts it. If there are no pods, check the Deployment and the
        quota. If none of this is the cause, the pods are not scraped: check the targets of Prometheus and
        networkPolicy.metricsFrom.
      runbook_section: docs/reference/alerts.md#nsclassnoleader
  - alert: NsclassWritesFailing
    expr: max by (namespace, app_kubernetes_io_instance, write) (nsclass_writes_failing) > 0
    for: 2m
    labels:
      severity: critical
    annotations:
      summary: The controller cannot write its own records.
      description: >-
        For two minutes, the {{ $labels.write }} of {{ $value }} namespaces or classes could not be written. Without its
        binding, a new namespace gets nothing, not even its guardrails. Without the status or the revision of a class, its
        rollout stops. What these objects say can be out of date.
      runbook: >-
        The label write says what fails. binding and revision: run kubectl describe nsc, where the condition Ready of
        each affected class quotes the cause. If none does, look for "reconcile failed" in the leader's log. status: that
        log has a line "class status not written" with the class and the cause.
        For a missing permission, run nsclass check. If an admission policy or a webhook refuses the write,
        exempt the controller's ServiceAccount from it. The controller tries again within a minute.
      runbook_section: docs/reference/alerts.md#nsclasswritesfailing
  - alert: NsclassWebhookDown
    # In a crash loop, a replica is unready and not scraped, in turns. The range bridges the longest back-off.
    expr: |
      min by (namespace, app_kubernetes_io_instance) (min_over_time(nsclass_admission_ready[10m])) == 0
      unless on (namespace, app_kubernetes_io_instance) nsclass_admission_ready == 1
      or absent(nsclass_admission_in_flight)
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: No replica of the admission webhook is ready.
      description: >-
        For five minutes, no replica of the admission webhook has been ready, or none has been scraped. If it is down and
        failurePolicy is Fail, classes cannot be created, changed or deleted. Namespaces still get their objects.
      runbook: >-
        Check the webhook's pods: kubectl get pods -A -l app.kubernetes.io/name=nsclass,app.kubernetes.io/component=webhook.
        /readyz?verbose shows why a pod is not ready. If that is the serving certificate, run nsclass check. If the pods are
        ready, they are not scraped: check the targets of Prometheus and networkPolicy.metricsFrom. If webhook.replicas is 0
        on purpose, silence this alert.
      runbook_section: docs/reference/alerts.md#nsclasswebhookdown
  # The parts after "or" find what a new replica has counted before its first scrape.
  - alert: NsclassCertificateRefused
    expr: |
      sum without (event) (
        increase(nsclass_admission_connections_total{event="certificate_refused"}[10m]) > 0
        or (
          nsclass_admission_connections_total{event="certificate_refused"} > 0
          unless last_over_time(nsclass_admission_connections_total{event="certificate_refused"}[1h] offset 10m)
        )
      )
      unless sum without (path, outcome) (
        increase(nsclass_admission_answers_total[10m]) > 0
        or (nsclass_admission_answers_total > 0 unless last_over_time(nsclass_admission_answers_total[1h] offset 10m))
      )
    labels:
      severity: warning
    annotations:
      summary: Clients refuse the certificate of the admission webhook.
      description: >-
        Within ten minutes, a client has refused the certificate of {{ or $labels.pod "the webhook" }}, and that replica has
        answered no review. If the client is the API server and failurePolicy is Fail, classes cannot be created, changed or
        deleted.
      runbook: >-
        Run nsclass check. It calls the webhook through the API server, and names the remedy. The log of the replica has
        the address of the first client. If the check passes and that is not an API server, a scanner has reached an idle
        replica, and nothing is wrong. The alert also ends if nobody writes for ten minutes, so only the check proves a repair.
      runbook_section: docs/reference/alerts.md#nsclasscertificaterefused
  - alert: NsclassWebhookErrors
    expr: |
      sum by (namespace, app_kubernetes_io_instance, category) (
        increase(nsclass_admission_failures_total{category=~"overloaded|deadline|unsettled|api_server|panicked"}[15m])
      ) > 2
    labels:
      severity: warning
    annotations:
      summary: Admission requests fail with an error.
      description: >-
        {{ $value | printf "%.0f" }} admission requests failed within 15 minutes ({{ $labels.category }}). The failurePolicy
        decided about them.
      runbook: >-
        The label category has the reason. overloaded: raise webhook.maxInFlight or webhook.replicas. deadline and api_server:
        the API server responds too slowly or not at all to the webhook's requests; check its own alerts and the webhook's CPU
        limit. unsettled: a new namespace could not be read. panicked: this is a bug; please report it with the log of the
        webhook.
      runbook_section: docs/reference/alerts.md#nsclasswebhookerrors
  - alert: NsclassDigestsDiffer
    expr: |
      max by (namespace, app_kubernetes_io_instance) (nsclass_scope_digest)
      > min by (namespace, app_kubernetes_io_instance) (nsclass_scope_digest)
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Replicas disagree about which namespaces are managed.
      description: >-
        The replicas of {{ or $labels.app_kubernetes_io_instance "nsclass" }} have had different scopes for ten minutes.
      runbook: >-
        Compare selector, generation and ageSeconds in /debug/scope of each pod (kubectl port-forward, port 8080). If a
        selector differs, that replica has refused a changed configuration file (nsclass_configuration_refused), or its
        ConfigMap is not updated yet. If the age of a replica keeps growing, it has lost the API server: see
        NsclassSnapshotOld. If selectors and ages are the same, delete the pod with the wrong namespaces, and please report
        its /debug/scope as a bug.
      runbook_section: docs/reference/alerts.md#nsclassdigestsdiffer
  - alert: NsclassSnapshotOld
    expr: nsclass_scope_age_seconds > 180
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: A replica has not been able to list or watch namespaces for minutes.
      description: >-
        The list or watch of namespaces last worked for {{ or $labels.pod $labels.instance }} {{ $value |
        humanizeDuration }} ago. The replica continues with its last known state. Nothing is deleted because of this. A
        webhook replica that cannot reach the API server cannot check authors, so the writes of classes that it gets fail.
      runbook: >-
        Check the log of the pod for errors of the watch of namespaces, and nsclass_scope_watch_errors_total. If all replicas
        are affected, check the API server and the network to it. If only one is affected, the cause is the network of its
        node, an egress NetworkPolicy, or an expired token. Delete the pod: if the new one works, it was the node or the
        token.
      runbook_section: docs/reference/alerts.md#nsclasssnapshotold
  - alert: NsclassCaBundleOutOfStep
    expr: nsclass_ca_bundle_in_step == 0 and nsclass_leader == 1
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: The webhook configuration is missing, or has an outdated CA bundle.
      description: >-
        The webhook configuration has not had the current CA bundle for ten minutes, according to the leader {{ or $labels.pod
        $labels.instance }}. If it is missing, the rights of the authors of classes are not checked. If it has another bundle, the
        API server can refuse the certificate of the webhook. Then classes cannot be created or changed.
      runbook: >-
        The leader's log and /readyz?verbose name the object. Usually another tool keeps changing the
        ValidatingWebhookConfiguration nsclass-INSTANCE, such as a GitOps tool, or cert-manager's injector although
        certificates.source is not CertManager. Exclude the object from that tool. If the ConfigMap with the template is
        missing, helm upgrade restores it.
      runbook_section: docs/reference/alerts.md#nsclasscabundleoutofstep
  - alert: NsclassCertificatesNotInOrder
    expr: sum by (namespace, app_kubernetes_io_instance, reason) (increase(nsclass_certificate_failures_total[15m])) > 20
    labels:
      severity: warning
    annotations:
      summary: Certificates or the webhook configuration cannot be updated.
      description: >-
        Updating certificates and the webhook configuration has failed repeatedly ({{ $labels.reason }}). The current
        certificate is used until it expires.
      runbook: >-
        The leader's log, its events and /readyz?verbose name the object and the remedy. authority: the Secret of the CA is
        damaged; restore it, or delete it to get a new CA. template: correct or reinstall the ConfigMap. make: no certificate
        could be issued; check certificates.extraNames. request: the controller lacks a permission, or the API server has a
        problem.
      runbook_section: docs/reference/alerts.md#nsclasscertificatesnotinorder
  - alert: NsclassCertificateNearEnd
    # If the leader issues certificates and a sixth of certificates.servingSeconds is less than three days, the chart uses that instead.
    expr: |
      min by (namespace, app_kubernetes_io_instance, role) (nsclass_certificate_not_after_seconds) - time() < 259200
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: A certificate expires soon and was not replaced.
      description: >-
        The certificate with the role {{ $labels.role }} expires in {{ $value | humanizeDuration }}. After that, the API
        server refuses the webhook, and classes cannot be created or changed.
      runbook: >-
        BuiltIn: certificates are replaced when a third of their time is left, so the rotation has been failing for a long
        time; see NsclassCertificatesNotInOrder and NsclassNoLeader. CertManager: check the Certificate, its events and its
        issuer. Files: put a new certificate into the Secret that certificates.files.secret names; no restart is needed. If
        only some pods are affected, they do not use the new certificate: nsclass_certificate_reloads_total counts refused
        ones, and the log of the pod says why.
      runbook_section: docs/reference/alerts.md#nsclasscertificatenearend
  - alert: NsclassNamespacesFailing
    expr: |
      max by (namespace, app_kubernetes_io_instance, reason) (
        nsclass_bindings{reason!~"BindingRecorded|Applying|OptingOut|NamespaceTerminating|OutOfScope|Suspended|LicenceRequired|unknown"}
      ) > 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: Namespaces do not have everything that their class defines.
      description: For 15 minutes, {{ $value }} namespaces have not been ready, with the reason {{ $labels.reason }}.
      runbook: >-
        kubectl get nscb lists the namespaces with their reasons. The condition Ready of each binding names the object and the
        remedy. All reasons are in docs/reference/conditions.md. kubectl get nsc shows the affected classes.
      runbook_section: docs/reference/alerts.md#nsclassnamespacesfailing
  - alert: NsclassScopeLost
    expr: |
      max by (namespace, app_kubernetes_io_instance) (nsclass_scope_bindings{state="left"}) >= 3
      > max by (namespace, app_kubernetes_io_instance) (nsclass_scope_bindings{state="managed"})
    labels:
      severity: critical
    annotations:
      summary: Most namespaces have left the scope.
      description: >-
        {{ $value }} namespaces have left the scope of {{ or $labels.app_kubernetes_io_instance "nsclass" }} within a day. Their
        objects are not updated or repaired, and a group that you remove keeps its role.
      runbook: >-
        Look for a typo in the values under scope, and in the labels that the selector reads. nsclass check shows the scope, and
        kubectl get nscb the namespaces with the reason OutOfScope. If they were meant to leave, silence this alert. It ends a day
        after they have left.
      runbook_section: docs/reference/alerts.md#nsclassscopelost
  - alert: NsclassRemovalsWaiting
    expr: max by (namespace, app_kubernetes_io_instance) (nsclass_removals_waiting) > 0
    labels:
      severity: warning
    annotations:
      summary: Many namespaces are about to lose their objects.
      description: >-
        {{ $value }} namespaces wait for their objects to be removed, because a class was deleted, labels were removed, or an
        edit removed most of a class. They are processed slowly one by one, without further action.
      runbook: >-
        Check whether this is intended: kubectl describe nsc shows the condition RemovalsWaiting of the class. To stop the
        removal, undo the change: create the class again, set the labels again, or revert the edit. To speed it up, run
        nsclass allow-removals. The binding of each namespace says when its objects are removed.
      runbook_section: docs/reference/alerts.md#nsclassremovalswaiting
  - alert: NsclassAccessRemains
    expr: max by (namespace, app_kubernetes_io_instance) (nsclass_access_remains) > 0
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: Access that should be gone is not.
      description: >-
        A role, a role binding, a network policy or an object in another namespace may give more than its class does. A key or an item is
        wrong, a request was refused, or a backup has brought the object back.
      runbook: >-
        kubectl get nscb shows the namespaces that are not ready. In kubectl describe nscb NAMESPACE, the condition
        AccessRemains names each object, and the cause. Correct that cause. If the access of a role binding cannot wait, run the
        command in the condition, which also ends the access of its other subjects.
      runbook_section: docs/reference/alerts.md#nsclassaccessremains
  - alert: NsclassRolloutHalted
    expr: max by (namespace, app_kubernetes_io_instance) (nsclass_rollouts_halted) > 0
    labels:
      severity: warning
    annotations:
      summary: The rollout of a class is halted.
      description: >-
        Too many namespaces fail with the latest revision of their class, or no canary could try it. The other namespaces
        keep the previous revision.
      runbook: >-
        kubectl get nsc shows which class is halted. nsclass rollout status CLASS gives the cause, and the command that takes the edit
        back or lets it go on. nsclass explain NAMESPACE shows what is wrong in each namespace. The rollout also goes on when you
        correct the class or the namespaces.
      runbook_section: docs/reference/alerts.md#nsclassrollouthalted
  - alert: NsclassWatchFailing
    expr: sum by (namespace, app_kubernetes_io_instance, kind) (increase(nsclass_watch_errors_total[3m])) > 3
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: A watch of the controller or the webhook keeps failing.
      description: >-
        A watch ({{ $labels.kind }}) has been failing for five minutes. The controller does not see changes of these objects, so
        it does not repair them. If the watch is that of the webhook, its checks and warnings use outdated classes.
      runbook: >-
        The series of nsclass_watch_errors_total name the pod. Its log has a line "watch failed"
        with the kind and the cause. The kind "drift" means the objects of
        classes; their bindings say KindUnreachable. For a missing permission, run nsclass check. Otherwise repair the
        APIService or the conversion webhook of the kind.
      runbook_section: docs/reference/alerts.md#nsclasswatchfailing
  - alert: NsclassDefinitionsMissing
    expr: max by (namespace, app_kubernetes_io_instance) (nsclass_definitions_missing) > 0
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: A CRD of the operator was deleted.
      description: >-
        The API server has deleted all objects of that kind. What classes have created stays, but it is not repaired, and new
        namespaces get nothing.
      runbook: >-
        The controller's log names the CRD. Run helm upgrade, or apply deploy/crds. Then apply your classes again. Bindings are
        rebuilt.
      runbook_section: docs/reference/alerts.md#nsclassdefinitionsmissing
  - alert: NsclassBacklog
    expr: |
      max by (namespace, app_kubernetes_io_instance, queue) (nsclass_queue_depth) > 50
      or max by (namespace, app_kubernetes_io_instance, subscriber) (nsclass_scope_backlog) > 50
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: Reconciles are delayed.
      description: >-
        More than 50 keys have been waiting ({{ or $labels.queue $labels.subscriber }}) for 15 minutes, currently {{ $value
        }}. Namespaces are updated late.
      runbook: >-
        Check the duration of reconciles (nsclass_pass_seconds) and the results of requests (nsclass_requests_total). If
        reconciles are slow with few errors, the API server or its priority and fairness slows them down, or
        controller.workers is too low. If there are many errors, see NsclassNamespacesFailing. After an edit of a class with
        thousands of namespaces, a backlog of some minutes is normal.
      runbook_section: docs/reference/alerts.md#nsclassbacklog
  - alert: NsclassReconcilePanics
    expr: sum by (namespace, app_kubernetes_io_instance) (increase(nsclass_reconcile_panics_total[1h])) > 0
    labels:
      severity: warning
    annotations:
      summary: Reconciles panic, which is a bug in the operator.
      description: >-
        {{ $value | printf "%.0f" }} reconciles of namespaces or classes panicked within an hour. They are retried with
        exponential backoff. All others continue.
      runbook: >-
        The controller's log has the location in the code and the namespace or class. Please report it together with the
        class. Until it is fixed, you can run nsclass suspend for that namespace or class.
      runbook_section: docs/reference/alerts.md#nsclassreconcilepanics
  - alert: NsclassConfigurationRefused
    expr: nsclass_configuration_refused == 1
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: A changed configuration file is invalid.
      description: >-
        For five minutes, {{ or $labels.pod $labels.instance }} has refused the configuration file. It uses the previous
        configuration.
      runbook: >-
        The log of the pod says what is wrong. Correct the values and run helm upgrade. The pods read the file again within
        seconds after it changes. Changes of controller, webhook, writeback and leaderElection need new pods, which helm upgrade creates.
      runbook_section: docs/reference/alerts.md#nsclassconfigurationrefused
  - alert: NsclassHomeOverLimit
    expr: |
      max by (namespace, app_kubernetes_io_instance, home) (
        (nsclass_home_budget{type="limit"} unless ignoring (type) (nsclass_home_budget{type="used"} <= ignoring (type) nsclass_home_budget{type="limit"}))
        or (nsclass_home_namespaces{type="used"} > ignoring (type) nsclass_home_namespaces{type="limit"})
      )
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: The namespaces of a team exceed its count or budget.
      description: The home {{ $labels.home }} is over a limit, or one of its namespaces has no quota for a resource of its budget.
      runbook: >-
        Run nsclass explain with the name of the home. An edit of a class, a guarded key or a lower limit causes this. Undo that,
        raise the limit, or delete namespaces. The operator deletes none for it.
      runbook_section: docs/reference/alerts.md#nsclasshomeoverlimit
  - alert: NsclassWritebackDown
    expr: max by (namespace, app_kubernetes_io_instance) (nsclass_writeback_leader) == 0
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: No process writes back.
      description: >-
        For five minutes, no process has held the Lease of write-back. Live changes do not reach Git, and the status of each
        GitTarget is out of date.
      runbook: >-
        Check its pods: kubectl get pods -A -l app.kubernetes.io/name=nsclass,app.kubernetes.io/component=writeback. If a pod is not
        ready, /readyz?verbose says what is missing. If it runs out of memory, raise writeback.deployment.resources.
      runbook_section: docs/reference/alerts.md#nsclasswritebackdown
  - alert: NsclassWritebackNotReady
    expr: max by (namespace, app_kubernetes_io_instance, reason) (nsclass_writeback_targets_not_ready) > 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: Live changes do not reach Git.
      description: >-
        {{ $value }} GitTargets have not been ready for 15 minutes, with the reason {{ $labels.reason }}.
      runbook: >-
        Run kubectl get gittargets -A. The message of the condition Ready names the cause and the remedy. Meanwhile, the tool
        that applies the folder can undo live changes that are not written.
      runbook_section: docs/reference/alerts.md#nsclasswritebacknotready
  - alert: NsclassLicenceNearEnd
    expr: |
      max by (namespace, app_kubernetes_io_instance) (nsclass_licence_expiry_seconds) > 0
      and max by (namespace, app_kubernetes_io_instance) (nsclass_licence_expiry_seconds) - time() < 1209600
    labels:
      severity: warning
    annotations:
      summary: The licence expires within two weeks, or has expired.
      description: The licence expires at {{ $value | humanizeTimestamp }}.
      runbook: >-
        Add the next licence in a Secret with the label nsclass.io/licence in the operator's namespace. It takes effect
        immediately.
      runbook_section: docs/reference/alerts.md#nsclasslicencenearend
  - alert: NsclassLicenceRequired
    expr: max by (namespace, app_kubernetes_io_instance) (nsclass_bindings{reason="LicenceRequired"}) > 0
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Namespaces wait for a licence.
      description: >-
        {{ $value }} namespaces have waited for a licence for ten minutes.
      runbook: >-
        nsclass licence show says why no licence is valid. kubectl get nscb shows which namespaces wait. Existing objects are
        kept.
      runbook_section: docs/reference/alerts.md#nsclasslicencerequired
