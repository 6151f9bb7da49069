# shellcheck shell=bash
# What .ci/run and .ci/nightly share. A step is a function step_NAME, which runs in the repository's root.

tools=${XDG_CACHE_HOME:-$HOME/.cache}/brokersim-tools

# go_tool PACKAGE@VERSION installs a Go program once for each version, and prints its path.
go_tool() {
  local package=${1%@*}
  local dir=$tools/${package##*/}-${1#*@}
  [ -x "$dir/${package##*/}" ] || GOBIN=$dir go install "$1" >&2 || return 1
  echo "$dir/${package##*/}"
}

# need PROGRAM PACKAGE installs a Debian package if the program is missing, and fails if it cannot.
need() {
  if ! command -v "$1" >/dev/null && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
    apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends "$2" >/dev/null
  fi
  command -v "$1" >/dev/null || {
    echo "$1 is missing. Install it (on Debian: apt-get install $2) and run this step again." >&2
    return 1
  }
}

# need_conda PROGRAM PACKAGE installs a package from conda-forge if the program is missing, and fails if it cannot. It is
# for programs that Debian lacks.
need_conda() {
  local dir=$tools/$2
  if ! command -v "$1" >/dev/null && [ ! -x "$dir/bin/$1" ] && command -v micromamba >/dev/null; then
    micromamba create --quiet --yes --prefix "$dir" --override-channels --channel conda-forge "$2" >/dev/null
  fi
  PATH=$PATH:$dir/bin
  command -v "$1" >/dev/null || {
    echo "$1 is missing. Install it or micromamba, and run this step again." >&2
    return 1
  }
}

# python_environment REQUIREMENT... installs a virtual environment once for each list of requirements, and prints its path.
python_environment() {
  local dir
  dir=$tools/python-$(cksum <<<"$*" | cut -d ' ' -f 1)
  if [ ! -e "$dir/complete" ]; then
    python3 -m venv --clear "$dir" && "$dir/bin/pip" install --quiet --disable-pip-version-check --no-compile "$@" >&2 && touch "$dir/complete" || return 1
  fi
  echo "$dir"
}

# node_packages installs the packages of .ci/js once for each lock file, and prints their directory.
node_packages() {
  local dir
  dir=$tools/js-$(cksum <.ci/js/package-lock.json | cut -d ' ' -f 1)
  need npm npm && mkdir -p "$dir" && cp .ci/js/* "$dir" || return 1
  [ -x "$dir/node_modules/.bin/eslint" ] || npm ci --prefix "$dir" --ignore-scripts --no-audit --no-fund --silent >&2 || return 1
  echo "$dir"
}

# modules prints the directory of every Go module in the repository.
modules() { find . -name go.mod -not -path '*/testdata/*' -exec dirname {} \; | sort; }

# run_steps stop|continue "ALL STEPS" [STEP...] runs the named steps, or else all of them, and prints a summary. The
# first argument says what happens after a failed step. The caller must not be a condition (if, ||), because bash
# would then ignore the failed commands of a step. After --except, the names are those of the steps to leave out.
run_steps() {
  local on_failure=$1 all=$2 name status began summary='' passed=0 failed=0 except='' others=()
  shift 2
  if [ "${1:-}" = --except ]; then except=yes && shift; fi
  # shellcheck disable=SC2086 # the list is split into its names
  [ $# -gt 0 ] || [ -n "$except" ] || set -- $all
  for name; do
    [[ " $all " == *" $name "* ]] || {
      echo "There is no step '$name'. The steps are: $all" >&2
      return 2
    }
  done
  if [ -n "$except" ]; then
    for name in $all; do [[ " $* " == *" $name "* ]] || others+=("$name"); done
    set -- "${others[@]}"
  fi
  for name; do
    printf '\n== %s (%s)\n' "$name" "$(date +%T)"
    began=$SECONDS
    set +e
    (
      set -e
      "step_$name"
    )
    status=$?
    set -e
    if [ $status = 0 ]; then status=ok passed=$((passed + 1)); else status=FAILED failed=$((failed + 1)); fi
    summary+=$(printf '%-8s %-10s %5d s' "$status" "$name" $((SECONDS - began)))$'\n'
    if [ $status = FAILED ] && [ "$on_failure" = stop ]; then break; fi
  done
  printf '\n== summary (%d s)\n%ssteps: %d passed, %d failed\n' "$SECONDS" "$summary" $passed $failed
  [ $failed = 0 ]
}
