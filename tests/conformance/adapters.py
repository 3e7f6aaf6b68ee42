"""One adapter for each way to run a service. It says how to set the driver up, reach the service, start it by hand, and break it."""

import enum
import json
import pathlib

import providers
from clients import SERVICE_PORT, ask_database, ask_service
from rig import ROOT, hosts, postgresql
from rig.docker_host import DockerHost
from rig.shell import expect, run, until
from rig.units import NO_EARLY_UNITS

HERE = pathlib.Path(__file__).parent
SERVICE = "/var/app/service"
AGENT = "/var/app/resource.d/site/service"
SECRET = "/var/app/secret"
VIP = f"{hosts.NETWORK}.100"


class Reaction(enum.Enum):
    """What a driver's manual promises if somebody starts the service on a follower."""

    PREVENTS = enum.auto()
    UNDOES = enum.auto()
    REPORTS = enum.auto()


def install(host, path, text, mode=0o644):
    host.box.write(f"exchange/disk{path}", text, mode)


def install_unit(host, name, command, restart="no"):
    install(host, f"/etc/systemd/system/{name}.service", f"{NO_EARLY_UNITS}[Service]\nExecStart={command}\nRestart={restart}\n")
    expect(host, "systemctl daemon-reload")


class Adapter:
    type = ""
    init_options = ""  # For the drivers that `clustd init` writes.
    keys = ""  # For a driver that is added after those.
    programs = ()  # Without these, the row is skipped.
    host_type = hosts.Host
    has_postgresql = False
    is_routed = False  # Whether every client reaches the master. Otherwise, each asks only its own host.
    can_silence_service = True  # Whether a master without a network can keep its own client from the service.
    not_applicable = {}  # The reason for each promise that does not apply.

    start_command = ""
    reaction = None  # With REPORTS, `stop_command` ends the second copy.
    prerequisite = ""  # What break_follower() takes away. The alarm must name it.
    unready_alarm = "cannot-serve"

    def start_servers(self, cluster):
        """Starts what runs outside the cluster."""

    def prepare(self, host):
        install(host, SERVICE, (HERE / "service").read_text(), 0o755)

    def ask(self):
        return ask_service("127.0.0.1")

    def start_by_hand(self, host):
        expect(host, self.start_command)

    def break_follower(self, host):
        expect(host, f"mv {self.prerequisite} /var/removed")

    def repair_follower(self, host):
        expect(host, f"mv /var/removed {self.prerequisite}")


class AgentAdapter(Adapter):
    start_command, stop_command = f"{AGENT} start", f"{AGENT} stop"
    reaction = Reaction.REPORTS

    def prepare(self, host):
        super().prepare(host)
        install(host, AGENT, (HERE / "agent").read_text(), 0o755)


class ExecRun(AgentAdapter):
    type = "exec"
    keys = f"run: [/var/app/run], check: 'tcp://127.0.0.1:{SERVICE_PORT}', suspend: true"
    prerequisite = "/var/app/run"

    def prepare(self, host):
        super().prepare(host)
        install(host, self.prerequisite, f"#!/bin/sh\nexec {SERVICE} {host.name}\n", 0o755)


class ExecStart(AgentAdapter):
    type = "exec"
    keys = f"start: [{AGENT}, start], stop: [{AGENT}, stop], check: [{AGENT}, monitor]"
    prerequisite = AGENT
    not_applicable = {"suspension": "a start command may activate more than processes, so clustd stops the service instead"}


class Ocf(AgentAdapter):
    type = "ocf"
    keys = "agent: 'ocf:site:service'"
    programs = ("/usr/lib/ocf/resource.d/heartbeat/Dummy",)  # Its package provides the directory for the agents.
    prerequisite = SERVICE
    not_applicable = {"suspension": "OCF has no action that freezes a resource, so clustd stops it instead"}

    def prepare(self, host):
        super().prepare(host)
        install(host, "/etc/systemd/system/clustd.service.d/zz-ocf.conf", (ROOT / "resources/systemd/ocf.conf").read_text())
        expect(host, "mount --bind /var/app /usr/lib/ocf; systemctl daemon-reload")


class App(Adapter):
    type = "app"
    keys = "socket: /run/clustd/app/jobs.sock"
    prerequisite = "no program is connected"
    not_applicable = {"wrong_start": "the program is meant to run on every machine, and works only while it has a lease",
                      "suspension": "the program is not a process of clustd, and stops working when its lease expires"}

    def prepare(self, host):
        super().prepare(host)
        install(host, "/var/app/jobs.py", (ROOT / "resources/examples/app/stamp.py").read_text())
        install_unit(host, "jobs", "/usr/bin/python3 /var/app/jobs.py /run/clustd/app/jobs.sock /var/app/work", restart="always")
        install_unit(host, "web", f"{SERVICE} {host.name} /var/app/work")
        expect(host, "systemctl start jobs web")

    def break_follower(self, host):
        expect(host, "systemctl stop jobs")

    def repair_follower(self, host):
        expect(host, "systemctl start jobs")


class Systemd(Adapter):
    type = "systemd"
    init_options = "--service web"
    start_command = "systemctl start web; test $(systemctl show -P ConditionResult web) = no"
    reaction = Reaction.PREVENTS
    prerequisite = SERVICE

    def prepare(self, host):
        super().prepare(host)
        install_unit(host, "web", f"{SERVICE} {host.name}")


class Container(Adapter):
    type = "container"
    init_options = "--compose /srv/web"
    programs = ("dockerd", "docker-compose")
    host_type = DockerHost
    reaction = Reaction.UNDOES
    prerequisite = "/srv/web"

    def prepare(self, host):
        super().prepare(host)
        service = {"image": "tiny", "container_name": "web", "command": [SERVICE, host.name], "network_mode": "host", "stop_signal": "SIGKILL",
                   "volumes": ["/usr:/usr:ro", "/var/app:/var/app:ro"]}
        install(host, "/srv/web/docker-compose.yml", json.dumps({"version": "2.4", "services": {"web": service}}))
        # The image has only links into /usr, which it borrows from the host.
        expect(host, "cd $(mktemp -d); ln -s usr/bin usr/lib usr/lib64 .; tar -c . | docker import - tiny; cd /srv/web; docker-compose up --no-start")

    def start_by_hand(self, host):
        """The service needs a moment to open its port, so silence alone would not prove that it was killed."""
        expect(host, "docker start web; docker wait web", text="137")


class RoutingAdapter(Adapter):
    """The service runs on every machine, so only the driver decides which one the clients reach."""

    is_routed = True

    def prepare(self, host):
        super().prepare(host)
        install_unit(host, "web", f"{SERVICE} {host.name}")
        expect(host, "systemctl start web")


class Vip(RoutingAdapter):
    type = "vip"
    keys = f"address: {VIP}/24, interface: eth0, track_interface: uplink"
    start_command = f"ip address add {VIP}/24 dev eth0"
    reaction = Reaction.UNDOES
    prerequisite = "uplink"

    def prepare(self, host):
        super().prepare(host)
        install(host, "/etc/systemd/system/clustd.service.d/vip.conf", (ROOT / "resources/systemd/vip.conf").read_text())
        expect(host, "systemctl daemon-reload; ip link add name uplink up type veth peer name cable; ip link set cable up")

    def ask(self):
        return ask_service(VIP)

    def break_follower(self, host):
        expect(host, "ip link set cable down")

    def repair_follower(self, host):
        expect(host, "ip link set cable up")


class Check(RoutingAdapter):
    type = "check"
    init_options = f"--vip {VIP}/24"
    keys = f"check: [ls, {SERVICE}]"
    prerequisite = SERVICE
    unready_alarm = "check-failed"
    not_applicable = {"fence": "a check activates nothing, and keeps running on every machine",
                      "wrong_start": "the service that it watches is meant to run on every machine"}

    def ask(self):
        return ask_service(VIP)


class ProviderAdapter(RoutingAdapter):
    can_silence_service = False
    reaction = Reaction.UNDOES
    prerequisite = SECRET

    def start_servers(self, cluster):
        self.provider = self.provider_type(cluster.directory, cluster.cleanup)
        self.keys += f", look_every: 5s, target: {json.dumps({host.name: host.address for host in cluster.hosts})}"

    def prepare(self, host):
        super().prepare(host)
        install(host, SECRET, self.provider.secret, 0o600)

    def ask(self):
        return ask_service(target) if (target := self.provider.target()) else ""

    def start_by_hand(self, host):
        self.provider.point_to(host.address)


class Dns(ProviderAdapter):
    type = "dns"
    keys = f"provider: rfc2136, server: {providers.ADDRESS}, key_file: {SECRET}, record: {providers.NameServer.RECORD}"
    programs = ("named", "nsupdate")
    provider_type = providers.NameServer


class Webhook(ProviderAdapter):
    type = "webhook"
    keys = (f"url: '{providers.AddressApi.URL}', secret_file: {SECRET}, method: PUT, "
            "headers: {Authorization: '{secret}', Content-Type: text/plain}, body: '{target}', read_back: {field: server}")
    programs = ("curl",)
    provider_type = providers.AddressApi


class Postgresql(Adapter):
    """The virtual IP allows a long suspension. The clients bypass it, so that it cannot hide a second primary."""

    type = "postgresql"
    init_options = f"--vip {VIP}/24 --postgresql {hosts.CLUSTER}"
    has_postgresql = True
    reaction = Reaction.UNDOES
    prerequisite = f"/usr/lib/postgresql/{hosts.VERSION}/bin/postgres"

    def prepare(self, host):
        expect(host, "mount --make-rshared /")  # As on a real machine, clustd's unit then sees later mounts.

    def break_follower(self, host):
        expect(host, f"mount --bind /dev/null {self.prerequisite}")  # The file is read-only.

    def repair_follower(self, host):
        expect(host, f"umount {self.prerequisite}")

    def ask(self):
        return ask_database("127.0.0.1", 5432, "postgres")

    def start_by_hand(self, host):
        """A replica refuses writes too, so silence proves nothing until the promoted server has exited."""
        process = host.read(f"{hosts.DATA}/postmaster.pid").split()[0]
        expect(host, f"{hosts.AS_POSTGRES} {postgresql.bin_dir()}/pg_ctl promote --no-wait -D {hosts.DATA}")
        until("the promoted server exits", lambda: run(host, f"kill -0 {process}").returncode)


class Pgbouncer(Adapter):
    type = "pgbouncer"
    init_options = Postgresql.init_options
    console = "host=pooler port=6432 user=app"
    keys = f"poolers: ['{console}'], preflight: [psql, '{console} dbname=pgbouncer', -wc, SHOW VERSION]"
    prerequisite = "preflight"
    programs = ("pgbouncer",)
    has_postgresql = True
    is_routed = True
    not_applicable = {"wrong_start": "the pooler runs outside the cluster, so a follower has nothing to start"}

    def prepare(self, host):
        super().prepare(host)
        self.repair_follower(host)

    def break_follower(self, host):
        expect(host, "sed -i /pooler/d /etc/hosts")

    def repair_follower(self, host):
        expect(host, f"echo {providers.ADDRESS} pooler >>/etc/hosts")

    def start_servers(self, cluster):
        pooler = postgresql.start_pooler(cluster.directory, [], VIP, f"{postgresql.FOR_POOLERS}[databases]\npostgres = host={VIP} user=postgres\n")
        cluster.cleanup.callback(providers.stop, pooler)

    def ask(self):
        return ask_database(providers.ADDRESS, 6432, "app")


ADAPTERS = {"exec_run": ExecRun, "exec_start": ExecStart, "ocf": Ocf, "app": App, "systemd": Systemd, "container": Container, "vip": Vip,
            "check": Check, "dns": Dns, "webhook": Webhook, "postgresql": Postgresql, "pgbouncer": Pgbouncer}
