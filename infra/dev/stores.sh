# shellcheck shell=bash
# Installs Java, Kafka and Cassandra.

# The stores of the local stack run on Java, from jars in the cache. infra/local/*/jars.sha256 lists the jars; its first
# line names their folder: "# kafka-4.4.0".
cache=${HEXCAB_CACHE:-${HOME:-/root}/.cache/hexcab}

# The versions on which Cassandra runs (libs/jars/src/cassandra.rs).
JAVA_OLDEST=17
JAVA_NEWEST=21

# Sets JAVA_HOME to a suitable Java, even if the default one is not. Fails if none is installed.
select_java() {
    local java major
    for java in "${JAVA_HOME:+$JAVA_HOME/bin/java}" "$(command -v java)" /usr/lib/jvm/*/bin/java; do
        [ -x "$java" ] || continue
        major=$("$java" -version 2>&1 | sed -n 's/.* version "\([0-9]*\).*/\1/p')
        [ "${major:-0}" -ge "$JAVA_OLDEST" ] && [ "$major" -le "$JAVA_NEWEST" ] || continue
        JAVA_HOME=$("$java" -XshowSettings:properties -version 2>&1 | sed -n 's/^ *java\.home = //p')
        export JAVA_HOME
        return 0
    done
    return 1
}

java_package() {
    apt-cache madison "openjdk-$JAVA_OLDEST-jre-headless" "openjdk-$JAVA_NEWEST-jre-headless" | awk 'NR == 1 { print $1 }'
}

# Prints the jars of a list that are missing in a folder ("NAME: FAILED open or read") or differ ("NAME: FAILED").
wrong_jars() {
    local list=$1 folder=$2
    [ -d "$folder" ] || { sed -n 's/^[0-9a-f]*  \(.*\)/\1: FAILED open or read/p' "$list"; return; }
    (cd "$folder" && sha256sum --check 2>/dev/null) <"$list" | grep ': FAILED' || true
}

# Fails if a jar in the folder differs from the list.
refuse_other_jars() {
    local list=$1 folder=$2 other
    other=$(wrong_jars "$list" "$folder" | sed -n 's/: FAILED$//p' | head -n 1)
    [ -z "$other" ] || die "$folder/$other does not match its SHA-256 in $list: remove it and run ./dev setup local"
}

MAVEN_VERSION=3.10.3
MAVEN_SUM="b1700e1b386c37af31b844749c33b478b7074646af6bd7f399eede47538176a1  apache-maven-$MAVEN_VERSION-bin.tar.gz"

has_maven() {
    [[ $(mvn --version 2>/dev/null) =~ Apache\ Maven\ ([0-9.]+) ]] &&
        printf '%s\n' "${MAVEN_VERSION%.*}" "${BASH_REMATCH[1]}" | sort --check=quiet --version-sort
}

# Debian's Maven is too old, so it only downloads a current one.
fetch_maven() (
    have mvn || install_packages maven
    say "downloading Maven $MAVEN_VERSION to target/tools"
    rm -rf "$1"
    mkdir -p "$1" && cd "$1" || exit
    mvn --quiet --batch-mode dependency:copy -Dartifact="org.apache.maven:apache-maven:$MAVEN_VERSION:tar.gz:bin" -DoutputDirectory=. >&2 ||
        die "cannot download Maven: install ${MAVEN_VERSION%.*} or newer yourself"
    [ "$(sha256sum -- *.tar.gz)" = "$MAVEN_SUM" ] || die "the download of Maven does not match its SHA-256 in ./dev"
    tar -xf ./*.tar.gz --strip-components=1
    rm ./*.tar.gz
)

setup_maven() {
    local home=$root/target/tools/maven
    export PATH="$home/bin:$PATH"
    has_maven || fetch_maven "$home"
    hash -r
}

fetch_jars() {
    setup_maven
    nice mvn --quiet --batch-mode --file "$1/pom.xml" dependency:copy-dependencies \
        -DincludeScope=runtime -DoutputDirectory="$2" >&2 || die "cannot download the jars of $1/pom.xml"
}

setup_java() {
    ! select_java || return 0
    if have apt-get; then
        as_root apt-get update -qq
        install_packages "$(java_package)"
    fi
    select_java || die "Cassandra needs Java $JAVA_OLDEST to $JAVA_NEWEST: install one (a headless runtime is enough), and set JAVA_HOME"
}

# Installs Java, and the jars of the store $1 or of all.
setup_local() {
    local list folder fresh
    setup_java
    for list in "$root"/infra/local/${1:-*}/jars.sha256; do
        folder=$cache/$(sed -n '1s/^# //p' "$list")
        refuse_other_jars "$list" "$folder"
        [ -n "$(wrong_jars "$list" "$folder")" ] || continue
        say "downloading ${folder##*/} from Maven Central to $folder"
        mkdir -p "$cache"
        fresh=$(mktemp -d "$cache/.fetched.XXXXXX")
        fetch_jars "$(dirname "$list")" "$fresh"
        refuse_other_jars "$list" "$fresh"
        [ -z "$(wrong_jars "$list" "$fresh")" ] || die "infra/local: pom.xml and jars.sha256 differ; run ./dev setup pin: $(wrong_jars "$list" "$fresh" | head -n 1)"
        mkdir -p "$folder"
        mv -f "$fresh"/*.jar "$folder"
        rmdir "$fresh"
    done
}

# Writes new checksums after a change of a version in a pom.xml.
pin_jars() {
    local pom fresh name
    for pom in "$root"/infra/local/*/pom.xml; do
        fresh=$(mktemp -d)
        fetch_jars "$(dirname "$pom")" "$fresh"
        name=$(basename "$(dirname "$pom")")
        name=$name-$(cd "$fresh" && ls | sed -n "s/^${name}[-_.0-9a-z]*-\([0-9.]*\)\.jar$/\1/p" | head -n 1)
        { echo "# $name"; (cd "$fresh" && sha256sum -- *.jar); } >"$(dirname "$pom")/jars.sha256"
        rm -rf "$fresh"
        say "$name: checksums written; check them with git diff"
    done
}

# Whether these arguments or HEXCAB_STACK select a stack that needs jars.
wants_local() {
    local stack=${HEXCAB_STACK:-embedded} before=""
    for argument in "$@"; do
        [ "$before" != --stack ] || stack=$argument
        case $argument in --stack=*) stack=${argument#--stack=} ;; esac
        before=$argument
    done
    [ "$stack" = local ] || [ "$stack" = kafka ]
}
