# Checks pull requests on GitHub, without a cluster and without credentials. Copy it to .github/workflows/plan.yaml.
# Then fill in the two values under env, and the commands under matrix.
name: Plan

on:
  pull_request:
    types: [opened, reopened, synchronize, labeled]
  merge_group:
  # This run only fills the cache. Pull requests can read the cache of their base branch, but not that of each other.
  push:
    branches: [main]

permissions:
  contents: read

# Write the Git address of Namespace Class here, and the commit that your operator runs.
# Variables of the repository would not do, because pull requests from forks do not get them.
env:
  NSCLASS_REPOSITORY: ""
  NSCLASS_COMMIT: ""

jobs:
  plan:
    name: plan (${{ matrix.cluster }})
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        # For each cluster, the commands that put its classes, Namespaces, policies and roles into the folder $OUT. They
        # run for the base and for the change. The plan sees nothing else. With kustomize, for example:
        #   for part in classes namespaces; do kustomize build clusters/north/$part >"$OUT/$part.yaml"; done
        include:
          - cluster: production
            build: cp -RL classes namespaces "$OUT"
            # A folder with Namespaces that are only test data for the plan, if you have one.
            samples: ""
    steps:
      - id: cache
        uses: actions/cache@v5.0.1
        with:
          path: ~/.cargo/bin/nsclass
          key: nsclass-ubuntu-24.04-${{ env.NSCLASS_COMMIT }}

      # The build takes some minutes. If you keep a built nsclass somewhere, download that instead.
      - name: Install nsclass
        if: steps.cache.outputs.cache-hit != 'true'
        run: cargo install --locked --git "${NSCLASS_REPOSITORY:?}" --rev "${NSCLASS_COMMIT:?}" nsclass-cli

      # For a pull request, this is the merge commit. Its first parent is the base branch as it is now.
      - uses: actions/checkout@v6.0.2
        with:
          fetch-depth: ${{ github.event_name == 'merge_group' && '0' || '2' }}
          persist-credentials: false

      - name: Check
        if: github.event_name != 'push'
        shell: bash
        env:
          BUILD: ${{ matrix.build }}
          SAMPLES: ${{ matrix.samples }}
          # Only the run that the label starts accepts anything. After a further push or label, remove it and add it again.
          # A merge queue has no labels, and its pull requests have passed. It fails only for mistakes and cuts.
          ACCEPTED: ${{ github.event_name == 'merge_group' || (github.event.action == 'labeled' && github.event.label.name == 'accept-losses') }}
          QUEUE_BASE: ${{ github.event.merge_group.base_sha }}
        run: |
          # The log shows text from the pull request, which the runner must not take for its own commands.
          token=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
          echo "::stop-commands::$token"
          exec 2>&1

          # One plan can pass before another fails, so the summary is written last.
          report=$RUNNER_TEMP/report
          : >"$report"
          finish() {
            if [ "$1" != 0 ] && [[ $(grep -m1 -F '**' "$report") == '- **Passed'* ]]; then
              echo "**Failed**: the first plan passes, but a later check does not. See below." >>"$GITHUB_STEP_SUMMARY"
            fi
            cat "$report" >>"$GITHUB_STEP_SUMMARY"
            echo "::$token::"
          }
          trap 'finish $?' EXIT

          base_commit=${QUEUE_BASE:-HEAD^1}
          base=$RUNNER_TEMP/base
          git worktree add --quiet --force --detach "$base" "$base_commit"

          say() {
            printf '\n%s\n\n' "$1" | tee -a "$report"
          }

          # The indentation keeps the errors from being read as Markdown.
          errors=$RUNNER_TEMP/errors
          show_errors() {
            say "$1"
            sed -n '1,100s/^/    /p' "$errors" >>"$report"
            cat "$errors"
          }

          # build CHECKOUT FOLDER
          build() {
            mkdir "$2"
            (cd "$1" && OUT=$2 bash -euo pipefail -c "${BUILD:?}") </dev/null 2>"$errors"
          }

          has_mistake=false
          needs_label=false
          conclude() {
            if $has_mistake; then exit 1; fi
            if $needs_label && [ "$ACCEPTED" != true ]; then
              say "**If you intend this change, add the label accept-losses.** If the pull request has it, remove it and add it again."
              exit 1
            fi
            exit 0
          }

          # Add --config and --api-resources to this list if your classes need them.
          new=(-R -f "$RUNNER_TEMP/new")
          if ! build . "$RUNNER_TEMP/new"; then
            show_errors "**Failed**: the commands cannot build the files. No label accepts that."
            exit 1
          fi
          samples=${SAMPLES:-}
          if ! nsclass validate "${new[@]}" ${samples:+-f "$samples"} >"$errors" 2>&1; then
            has_mistake=true
            show_errors "**Failed**: the files are not valid. No label accepts that."
          else
            cat "$errors"
          fi

          # A broken base must not keep a pull request from repairing it.
          if ! build "$base" "$RUNNER_TEMP/old" || ! grep -Rqs NamespaceClass "$RUNNER_TEMP/old"; then
            needs_label=true
            show_errors "**Not checked**: the commands cannot build the base, or it has no classes. So the files were only validated."
            conclude
          fi

          # Exit code 3 is a cut. Exit code 2 says only that files do not show the whole network.
          fail_for_a_cut() {
            local network=0
            nsclass plan "$@" --fail-on network >/dev/null 2>&1 || network=$?
            if [ "$network" = 3 ]; then
              say "**Failed**: the change cuts traffic. No label accepts that."
              has_mistake=true
            fi
          }

          # The summary gets the short plan, and the log gets all of it. Fails if the plan fails, or something is blocked.
          plan() {
            local summary
            fail_for_a_cut "$@"
            summary=$(nsclass plan "$@" --fail-on blocked,removals,losses,workloads -o markdown 2>"$errors") || needs_label=true
            if [ -z "$summary" ]; then
              show_errors "**Failed**: the files cannot be planned."
              return 1
            fi
            printf '\n%s\n' "$summary" >>"$report"
            nsclass plan "$@" --fail-on blocked,removals,losses,workloads --all || nsclass plan "$@" --fail-on blocked >/dev/null 2>&1
          }

          if [ "$ACCEPTED" = true ]; then
            say "This run accepts what the plan says about removals, losses and workloads."
          fi
          sides=(--base "$RUNNER_TEMP/old" "${new[@]}")
          plan "${sides[@]}" ${samples:+--base "$samples" -f "$samples"} || has_mistake=true

          # An edit of a sample changes no real namespace, so it must not hide what these lose. The label accepts that an
          # outdated sample is blocked, because the edit of the sample can be what corrects it.
          if [ -n "$samples" ] && ! git diff --quiet --no-renames --diff-filter=MD "$base_commit" -- "$samples"; then
            say "## With the samples of the base"
            plan "${sides[@]}" --base "$base/$samples" -f "$base/$samples" || needs_label=true
          fi
          conclude
