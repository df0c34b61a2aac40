"""Runs nginx and HAProxy with the configurations from the documentation."""

import os
import re
import shutil
import subprocess

from support import isolation
from support.http_client import Connection, NotConnected
from support.node import Log
from support.pace import wait_until

PATH = f"{os.environ['PATH']}:/usr/sbin"
# A main file takes the place of Debian's. Its timeouts are this short instead of a minute, so that
# a test soon notices if the page does not override one.
DEFAULT_TIMEOUT_S = 1


class Proxy:
    """A proxy on a free port. It has an `http_endpoint` like a node, so Load can use it."""

    # The line above the proxy's configuration on a page.
    title = ""
    package = ""
    command = ()
    main_file = ""
    # Matches the time for which the proxy waits for a response.
    response_minutes = ""

    @classmethod
    def installed(cls):
        return shutil.which(cls.command[0], path=PATH)

    @classmethod
    def documented(cls, text):
        return re.search(rf"^{cls.title}:$(.*?)^\S", text, re.MULTILINE | re.DOTALL)[1]

    def __init__(self, directory, configuration):
        self.http_endpoint = ("127.0.0.1", isolation.free_port())
        self.url = f"http://127.0.0.1:{self.http_endpoint[1]}/"
        configuration = re.sub(
            r"(listen |bind :)(\d+)", lambda found: found[1].rstrip(":") + "127.0.0.1:" + str(
                self.http_endpoint[1] if found[2] == "8080" else isolation.free_port()),
            configuration)
        file = directory / f"{self.http_endpoint[1]}.conf"
        file.write_text(self.main_file.format(
            page=configuration, directory=directory, seconds=DEFAULT_TIMEOUT_S), "utf-8")
        self._process = subprocess.Popen(  # pylint: disable=consider-using-with
            ["setpriv", "--pdeathsig", "KILL", "--", self.installed(), *self.command[1:], file],
            stdin=subprocess.DEVNULL, stderr=subprocess.PIPE)
        isolation.started.add(self._process.pid)
        self.log = Log()
        self.log.follow(self._process.stderr)
        wait_until(self._listens, lambda: f"{self.title} to listen: {self.log.lines}")

    def _listens(self):
        try:
            with Connection(self.http_endpoint):
                return True
        except NotConnected:
            return False

    def stop(self):
        self._process.kill()
        self._process.wait()


class Nginx(Proxy):
    title, package = "nginx", "nginx"
    command = ("nginx", "-e", "stderr", "-c")
    main_file = """
        daemon off; master_process off; pid {directory}/nginx.pid;
        events {{}}
        http {{
            access_log off;
            client_body_temp_path {directory}/body; proxy_temp_path {directory}/proxy;
            fastcgi_temp_path {directory}/fastcgi; uwsgi_temp_path {directory}/uwsgi;
            scgi_temp_path {directory}/scgi;
            proxy_read_timeout {seconds}s;
            {page}
        }}"""
    response_minutes = r"proxy_read_timeout (\d+)m;"


class HaProxy(Proxy):
    title, package = "HAProxy", "haproxy"
    command = ("haproxy", "-db", "-f")
    main_file = """
        global
            maxconn 256
        defaults
            timeout connect {seconds}s
            timeout client {seconds}s
            timeout server {seconds}s
        {page}\n"""
    response_minutes = r"timeout server (\d+)m\n"
