"""Lets the package managers of the four libraries work without a network."""

import importlib.util
import platform
import unittest
from pathlib import Path

from support.packages import absent, path_with_this_python, require

DEBIAN_REPOSITORY = Path("/usr/share/maven-repo")
MAVEN_SETTINGS = f"""<settings><mirrors><mirror>
  <id>debian</id><mirrorOf>*</mirrorOf><url>{DEBIAN_REPOSITORY.as_uri()}</url>
</mirror></mirrors></settings>"""
MAVEN_PLUGINS = {name: DEBIAN_REPOSITORY / f"org/apache/maven/plugins/maven-{name}-plugin"
                 for name in ("compiler", "install", "jar", "resources", "source")}


def require_package_managers():
    """Skips the current test unless `scripts/release libraries` can run."""
    require("npm", "npm")
    require("mvn", "maven")
    if not all(map(importlib.util.find_spec, ("flit_core", "pip"))):
        raise unittest.SkipTest(absent("flit", "python3-pip"))
    if not all(folder.exists() for folder in MAVEN_PLUGINS.values()):
        raise unittest.SkipTest(absent("Maven's plugins"))


def offline(home):
    """Returns the variables for a user whose home is this new directory."""
    (home / ".m2").mkdir(exist_ok=True)
    (home / ".m2/settings.xml").write_text(MAVEN_SETTINGS, "ascii")
    maven = [f"-Duser.home={home}", "-XX:TieredStopAtLevel=1"]
    if platform.freedesktop_os_release().get("VERSION_CODENAME") != "bookworm":
        # pom.xml names the plugins of Debian 12.
        maven += [f"-D{name}.version={jar.parent.name}"
                  for name, folder in MAVEN_PLUGINS.items() for jar in folder.glob("*/*.jar")]
    return {"HOME": str(home), "PATH": path_with_this_python(home),
            "PIP_NO_INDEX": "1",
            "PIP_NO_BUILD_ISOLATION": "0",  # despite the 0, this makes pip use the installed flit
            "npm_config_offline": "true", "npm_config_audit": "false",
            "npm_config_update_notifier": "false", "MAVEN_OPTS": " ".join(maven),
            "GOPROXY": "off", "GOFLAGS": "-modcacherw", "GIT_ALLOW_PROTOCOL": "file"}
