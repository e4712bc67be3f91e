"""Examples that need more than these machines have."""

# redis-tests takes these from their pages, and runs them with each version of the libraries.
PROGRAM_PAGES = ["develop/applications.md", "develop/retries.md"]
LANGUAGES = ["python", "js", "ruby", "php", "go"]

# They need systemd, containers or a build of the package, and no test takes them from their pages.
# tests/package and tests/kubernetes take most of these steps, with their own names and paths.
STEPS = {
    "operate/installation.md": ["scripts/package", "apt install", "ReadWritePaths", "runuser",
                                "scripts/optimize", "systemd-sysusers"],
    "operate/containers.md": ["docker build", "helm install", "helm upgrade", "envSecret",
                              "kubectl delete", "kubectl create", "mkdir -m 700", "KVORUM_FIVE"],
    "concepts/performance.md": ["scripts/bench"],
}


def leave_to_other_tests(page):
    fragments = STEPS.get(page.name, [])
    if page.name in PROGRAM_PAGES:
        fragments = [text for text, language in page.untried.items() if language in LANGUAGES]
    for fragment in fragments:
        assert page[fragment]
