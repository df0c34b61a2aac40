"""Creates certificates for tests with the openssl command."""

import os
import shutil
import ssl
import subprocess
import time
from pathlib import Path

# The addresses at which tests connect to nodes.
NAMES = "subjectAltName=IP:127.0.0.1,DNS:localhost"


class Certificate:  # pylint: disable=too-few-public-methods,too-many-arguments
    """A self-signed certificate and its key. Clients can trust it as an authority."""

    def __init__(self, directory, name, days=30, names=NAMES, use=None):
        self.name = name
        self.file, self.key = Path(directory) / f"{name}.pem", Path(directory) / f"{name}.key"
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
             "-nodes", "-days", str(days), "-subj", f"/CN={name}", "-addext", names,
             *(["-addext", f"extendedKeyUsage={use}"] if use else []),
             "-out", self.file, "-keyout", self.key], check=True, capture_output=True)


DAY_S = 86_400
NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
SETTINGS = """[ca]
default_ca = this
[this]
database = index
new_certs_dir = .
rand_serial = yes
unique_subject = no
default_md = sha256
policy = any
[any]
commonName = optional
"""


class Authority:
    """A certificate authority. Its own certificate is in `file`."""

    def __init__(self, directory, name):
        self.name = name
        self.directory = Path(directory) / name
        self.directory.mkdir()
        self.file = self.directory / "ca.pem"
        (self.directory / "index").touch()
        (self.directory / "settings").write_text(SETTINGS, "ascii")
        self._openssl("req", "-x509", *NEW_KEY, "-subj", f"/CN={name}", "-keyout", "ca.key",
                      "-addext", "keyUsage=critical,keyCertSign", "-out", "ca.pem")

    def issue(self, name, begins=-1, ends=30, names=NAMES):
        """Issues a certificate that is valid from `begins` to `ends`, in days from now. Returns the
        files of the certificate and its key."""
        file = self.directory / f"{name}.pem"
        # Strict clients, such as Python 3.13, require critical names if the subject is empty.
        (self.directory / "extensions").write_text(names.replace("=", "=critical,", 1) + "\n",
                                                   "ascii")
        self._openssl("req", *NEW_KEY, "-subj", "/", "-keyout", file.with_suffix(".key"), "-out",
                      "request")
        first, last = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + days * DAY_S))
                       for days in (begins, ends))
        self._openssl("ca", "-batch", "-notext", "-config", "settings", "-cert", "ca.pem",
                      "-keyfile", "ca.key", "-in", "request", "-extfile", "extensions",
                      "-startdate", first, "-enddate", last, "-out", file)
        return file, file.with_suffix(".key")

    def server_context(self, names=NAMES, ends=30):
        """Returns the TLS settings for a server in Python, with a new certificate."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*self.issue("node", ends=ends, names=names))
        return context

    def expired_copy(self):
        """Returns a file with this authority's certificate, but with dates in the past."""
        file = self.directory / "expired.pem"
        self._openssl("ca", "-batch", "-notext", "-config", "settings", "-cert", "ca.pem",
                      "-keyfile", "ca.key", "-ss_cert", "ca.pem", "-startdate", "20200101000000Z",
                      "-enddate", "20210101000000Z", "-out", file)
        return file

    def _openssl(self, *arguments):
        subprocess.run(["openssl", *map(str, arguments)], cwd=self.directory, check=True,
                       capture_output=True, stdin=subprocess.DEVNULL)


def replace_file(source, target):
    """Replaces a file atomically."""
    following = Path(target).with_suffix(".next")
    shutil.copy(source, following)
    os.replace(following, target)
