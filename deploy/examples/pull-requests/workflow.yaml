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
          # Only a run that an accept- label starts accepts anything, and then all such labels that are set.
          # A merge queue has no labels, and its pull requests have passed. It fails only for mistakes and cuts.
          LABELS: ${{ github.event.action == 'labeled' && startsWith(github.event.label.name, 'accept-') && join(github.event.pull_request.labels.*.name) || '' }}
          QUEUE_BASE: ${{ github.event.merge_group.base_sha }}
        run: |
          # The log shows text from the pull request, which the runner must not take for its own commands.
          token=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
          echo "::stop-commands::$token"
          exec 2>&1
          work=$RUNNER_TEMP status=0 base=${QUEUE_BASE:-HEAD^1}
          finish() {
            [ "$1" = 0 ] || echo "**Failed**. To accept what you intend, add the label accept-removals, accept-namespaces, accept-losses or accept-workloads. No label accepts a mistake or a cut." >>"$GITHUB_STEP_SUMMARY"
            tee -a "$GITHUB_STEP_SUMMARY" <"$work/report"
            echo "::$token::"
          }
          : >"$work/report"
          trap 'finish $?' EXIT

          # Files never show the whole network, so only a cut fails that check.
          accept=network
          for value in removals namespaces losses workloads; do
            if [[ -n ${QUEUE_BASE:-} || ,$LABELS, == *,accept-$value,* ]]; then accept+=,$value; fi
          done

          # The indentation keeps the errors from being read as Markdown.
          say() { { printf '\n%s\n\n' "$1"; sed -n '1,100s/^/    /p' "$work/errors"; } >>"$work/report"; }
          build() { mkdir "$2" && (cd "$1" && OUT=$2 bash -euo pipefail -c "${BUILD:?}") </dev/null 2>"$work/errors"; }
          plan() {
            nsclass plan --base "$work/old" "${new[@]}" "$@" --accept "$accept" -o markdown >>"$work/report" 2>"$work/errors" || { status=1; say ""; }
          }

          # Add --config and --api-resources to this list if your classes need them.
          new=(-R -f "$work/new")
          build . "$work/new" || { say "The commands cannot build the files."; exit 1; }
          nsclass validate "${new[@]}" ${SAMPLES:+-f "$SAMPLES"} 2>"$work/errors" || { status=1; say "The files are not valid."; }

          # A broken base must not keep a pull request from repairing it.
          git worktree add --quiet --force --detach "$work/base" "$base"
          if ! build "$work/base" "$work/old" || ! grep -Rqs NamespaceClass "$work/old"; then
            say "**Not checked**: the commands cannot build the base, or it has no classes. So the files were only validated, and this needs all four labels."
            [ "$accept" = network,removals,namespaces,losses,workloads ] || status=1
            exit "$status"
          fi

          checks=removals,losses,workloads,network
          plan --fail-on "blocked,$checks" ${SAMPLES:+--base "$SAMPLES" -f "$SAMPLES"}

          # An edit of a sample changes no real namespace, so it must not hide what these lose. With accept-losses, an
          # outdated sample may be blocked, because the edit of the sample can be what corrects it.
          if [ -n "$SAMPLES" ] && ! git diff --quiet --no-renames --diff-filter=MD "$base" -- "$SAMPLES"; then
            printf '\n## With the samples of the base\n\n' >>"$work/report"
            [[ $accept == *losses* ]] || checks+=,blocked
            plan --fail-on "$checks" --base "$work/base/$SAMPLES" -f "$work/base/$SAMPLES"
          fi
          exit "$status"
