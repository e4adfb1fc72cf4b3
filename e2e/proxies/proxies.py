"""Starts nginx and Caddy in front of a gateway, with only the settings that forwarding needs."""

import os
import socket
import subprocess
from dataclasses import dataclass
from pathlib import Path

NGINX = """
daemon off;
pid {dir}/nginx.pid;
events {{}}
http {{
    access_log off;
    {temporary}
    server {{
        listen 127.0.0.1:{rest_port};
        location / {{
            proxy_pass http://{rest};
            proxy_http_version 1.1;
            proxy_set_header Upgrade $http_upgrade;
            proxy_set_header Connection upgrade;
        }}
    }}
    server {{
        listen 127.0.0.1:{grpc_port} http2;
        location / {{ grpc_pass {grpc}; }}
    }}
}}
"""
CADDY = """
{{
    admin off
    servers {{
        protocols h1 h2c
    }}
}}
http://:{rest_port} {{
    bind 127.0.0.1
    reverse_proxy {rest}
}}
http://:{grpc_port} {{
    bind 127.0.0.1
    reverse_proxy h2c://{grpc}
}}
"""


@dataclass
class Proxy:
    name: str
    rest_port: int
    grpc_port: int
    process: subprocess.Popen[bytes]

    def accepts_connections(self) -> bool:
        with socket.socket() as client:
            return client.connect_ex(("127.0.0.1", self.grpc_port)) == 0


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


def start(name: str, folder: Path, rest: str, grpc: str) -> Proxy:
    """`rest` and `grpc` are the gateway's addresses, as host and port."""
    rest_port = free_port()
    grpc_port = free_port()
    file = folder / f"{name}.conf"
    template, command = {
        "nginx": (NGINX, ["nginx", "-e", "stderr", "-c", str(file)]),
        "caddy": (CADDY, ["caddy", "run", "--adapter", "caddyfile", "--config", str(file)]),
    }[name]
    temporary = " ".join(f"{kind}_temp_path {folder}/nginx-{kind};" for kind in ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"])
    file.write_text(template.format(dir=folder, temporary=temporary, rest=rest, grpc=grpc, rest_port=rest_port, grpc_port=grpc_port))
    homes = {"XDG_CONFIG_HOME": str(folder), "XDG_DATA_HOME": str(folder)}
    with (folder / f"logs/{name}.log").open("wb") as log:
        return Proxy(name, rest_port, grpc_port, subprocess.Popen(command, env=os.environ | homes, stderr=log))
