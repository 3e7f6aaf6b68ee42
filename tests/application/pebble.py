"""Pebble, the test server of Let's Encrypt, on the client of a lab."""

import json

from rig.shell import run, until

TRUSTED = "/etc/ssl/certs/ca-certificates.crt"


def start(client, machines, name, address):
    """Afterwards, the client resolves the name to the address and trusts Pebble's certificates, and certbot on the machines uses Pebble."""
    acme, management = f"{client.address}:14000", f"{client.address}:15000"
    settings = {"listenAddress": acme, "managementListenAddress": management, "certificate": "/root/acme.pem", "privateKey": "/root/acme.key",
                "httpPort": 80, "tlsPort": 443}
    client.set_up(f"""
        echo {address} {name} >>/etc/hosts
        openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=pebble -addext subjectAltName=IP:{client.address} -keyout acme.key -out acme.pem
        echo '{json.dumps({"pebble": settings})}' >pebble.json
        systemd-run --unit=pebble -E PEBBLE_VA_NOSLEEP=1 -E PEBBLE_WFE_NONCEREJECT=0 -E PEBBLE_AUTHZREUSE=0 pebble -config /root/pebble.json""")
    until("Pebble answers", lambda: run(client, f"curl -fs --cacert acme.pem -o {TRUSTED} https://{management}/roots/0").returncode == 0)
    for host in machines:
        host.box.write("exchange/acme.pem", client.read("/root/acme.pem"))
        host.set_up(f"cp /exchange/acme.pem {TRUSTED}; printf '\\nserver = https://{acme}/dir\\n' >>/etc/letsencrypt/cli.ini")
