"""The services of the gallery: how an administrator configures each, and how a client uses it."""

from dataclasses import dataclass

NETWORK = "10.0.0"  # As in the manual, so that its commands run as printed.
VIP = f"{NETWORK}.100"
ACCEPT_LOCAL_DATA = " --accept-local-data"
OTHER_PACKAGES = ["bind9-dnsutils", "curl", "mosquitto-clients", "dns-root-data"]  # The clients, and what Unbound recommends.


@dataclass(frozen=True)
class Service:
    name: str  # Of the package and its unit.
    process: str  # The name of the main process.
    ports: str  # What `init` must find.
    request: str  # A client's command.
    reply: str  # A part of that command's output.
    configure: str = "true"  # What every variant needs.
    subscribe: str = ""  # A client that stays connected, and prints a line for each request of another client.
    local_data: str = ""  # The directory that `init` must name, because it stays behind.


@dataclass(frozen=True)
class Advice:
    """A refusal or warning of the first `init`, and what the administrator then does on every machine."""

    text: str
    configure: str = ""
    is_warning: bool = False
    dropped_option: str = ""
    allows_nonlocal_bind: bool = False


@dataclass(frozen=True)
class Variant:
    service: Service
    configure: str = "true"
    is_everywhere: bool = False
    is_bound_to_vip: bool = False
    advice: Advice | None = None

    @property
    def init(self):
        return f"clustd init --vip {VIP}/24 --service {self.service.name}" + " --everywhere" * self.is_everywhere + ACCEPT_LOCAL_DATA * bool(self.service.local_data)


def appender(path):
    """Returns a function that turns lines into the command that appends them to the file."""
    return lambda *lines: f"cat >>{path} <<'END'\n" + "\n".join(lines) + "\nEND\n"


haproxy = appender("/etc/haproxy/haproxy.cfg")
dnsmasq = appender("/etc/dnsmasq.d/site.conf")
unbound = appender("/etc/unbound/unbound.conf.d/site.conf")
mosquitto = appender("/etc/mosquitto/conf.d/site.conf")
redis = appender("/etc/redis/redis.conf")

CURL = f"curl -fsS http://{VIP}/"
DIG = f"dig +short +tries=1 @{VIP} www.example.test"
NGINX = Service("nginx", "nginx", "80/tcp", CURL, "Welcome to nginx")
HAPROXY = Service("haproxy", "haproxy", "80/tcp", CURL, "hello", haproxy("frontend site", "  http-request return content-type text/plain string hello"))
DNSMASQ = Service("dnsmasq", "dnsmasq", "53/tcp, 53/udp", DIG, "192.0.2.7", dnsmasq("no-resolv", "host-record=www.example.test,192.0.2.7"))
UNBOUND = Service("unbound", "unbound", "53/tcp, 53/udp", DIG, "192.0.2.7",
                  unbound("server:", f"access-control: {NETWORK}.0/24 allow", 'local-data: "www.example.test A 192.0.2.7"'))
POSTFIX = Service("postfix", "master", "25/tcp",
                  f"curl -sS -w %{{response_code}} smtp://{VIP} --mail-from client@example.test --mail-rcpt root@localhost --crlf -T /etc/hostname", "250",
                  f"postconf myhostname=mail.example.test mydestination=localhost mynetworks={NETWORK}.0/24 smtpd_peername_lookup=no", local_data="/var/spool/postfix")
MOSQUITTO = Service("mosquitto", "mosquitto", "1883/tcp", f"mosquitto_pub -d -h {VIP} -q 1 -t news -m hello", "received PUBACK",
                    mosquitto("allow_anonymous true"), subscribe=f"mosquitto_sub -h {VIP} -k 600 -t news", local_data="/var/lib/mosquitto")
REDIS_CLI = f"redis-cli -e --no-auth-warning -a PASSWORD -h {VIP}"
REDIS = Service("redis-server", "redis-server", "6379/tcp", f"{REDIS_CLI} set greeting hello", "OK", redis("requirepass PASSWORD"), local_data="/var/lib/redis")

LISTEN_EVERYWHERE = "configure it to listen on all addresses"
VARIANTS = {
    "nginx-all": Variant(NGINX, is_everywhere=True),
    "nginx-vip": Variant(NGINX, f"sed -i 's/listen 80/listen {VIP}:80/; /listen .::/d' /etc/nginx/sites-available/default", is_bound_to_vip=True,
                         advice=Advice("omit --everywhere", dropped_option="--everywhere")),
    "haproxy-all": Variant(HAPROXY, haproxy("  bind :80")),
    "haproxy-vip": Variant(HAPROXY, haproxy(f"  bind {VIP}:80"), is_everywhere=True, is_bound_to_vip=True,
                           advice=Advice("net.ipv4.ip_nonlocal_bind=1", allows_nonlocal_bind=True)),
    "dnsmasq-all": Variant(DNSMASQ),
    "dnsmasq-vip": Variant(DNSMASQ, dnsmasq("bind-interfaces", f"listen-address={VIP}"), is_bound_to_vip=True),
    "unbound-all": Variant(UNBOUND, unbound("interface: 0.0.0.0"), is_everywhere=True,
                           advice=Advice("UDP replies", unbound("interface-automatic: yes"), is_warning=True)),
    "unbound-vip": Variant(UNBOUND, unbound(f"interface: {VIP}"), is_bound_to_vip=True),
    "postfix-all": Variant(POSTFIX),
    "postfix-vip": Variant(POSTFIX, f"postconf inet_interfaces={VIP}", is_bound_to_vip=True),
    "mosquitto-all": Variant(MOSQUITTO, advice=Advice(LISTEN_EVERYWHERE, mosquitto("listener 1883"))),
    "mosquitto-vip": Variant(MOSQUITTO, mosquitto(f"listener 1883 {VIP}"), is_bound_to_vip=True),
    "redis-all": Variant(REDIS, advice=Advice(LISTEN_EVERYWHERE, redis("bind * -::*"))),
    "redis-vip": Variant(REDIS, redis(f"bind {VIP}"), is_bound_to_vip=True),
}
SERVERS = sorted({variant.service.name for variant in VARIANTS.values()})
