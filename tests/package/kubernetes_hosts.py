"""A Kubernetes control plane without kubelet. kubeadm writes the certificates and manifests, and systemd units stand in for the static pods."""

import re
import shutil

from rig import ROOT, checks
from rig.shell import expect, run, until

VIP = "10.0.0.100"
PROGRAMS = ("etcd", "etcdctl", "kube-apiserver", "kube-proxy", "kubeadm", "kubectl")
PKI = "/etc/kubernetes/pki"
KUBECTL = "kubectl --kubeconfig /etc/kubernetes/super-admin.conf --request-timeout 10s"
ETCDCTL = f"etcdctl --cacert {PKI}/etcd/ca.crt --cert {PKI}/etcd/peer.crt --key {PKI}/etcd/peer.key"
# conda-forge's etcd is older than kubeadm's.
UNKNOWN_ETCD_OPTIONS = ("--experimental-", "--feature-gates", "--watch-progress")


def install_programs(root):
    place = ROOT / "build/kubernetes"
    if not all((place / "bin" / name).exists() for name in PROGRAMS):
        checks.run("micromamba", "create", "-q", "-y", "-p", place, "--override-channels", "-c", "conda-forge", "kubernetes", "etcd", timeout=1200)
    for name in PROGRAMS:
        shutil.copy(place / "bin" / name, root / "usr/local/bin")


def write_file(host, path, text):
    host.box.write("exchange/file", text)
    expect(host, f"cp /exchange/file {path}")


def start_unit(host, name, command):
    write_file(host, f"/etc/systemd/system/{name}.service",
               f"[Service]\nExecStart={command}\nRestart=always\nRestartSec=2\n[Install]\nWantedBy=multi-user.target\n")
    expect(host, f"systemctl daemon-reload; systemctl enable --now {name}")


def copy_files(source, target, directory, names):
    expect(source, f"cd {directory}; tar -cf /exchange/files.tar {names}")
    shutil.copy(source.box.path("exchange/files.tar"), target.box.path("exchange/files.tar"))
    expect(target, f"mkdir -p {directory}; tar -C {directory} -xf /exchange/files.tar")


def is_ready(host):
    return run(host, "curl -kfsS --max-time 2 https://127.0.0.1:6443/readyz").returncode == 0


def start_control_plane(host, options, etcd_options=""):
    """`options` are those of `kubeadm init`."""
    options += " --kubernetes-version $(kubeadm version -o short | grep -o 'v[0-9.]*' | head -n 1)"
    for phase in ("certs all", "kubeconfig all", "control-plane apiserver"):
        expect(host, f"kubeadm init phase {phase} {options}")
    expect(host, "ip route add default dev eth0; kubeadm init phase etcd local; ip route delete default")
    for name, further in (("etcd", etcd_options), ("kube-apiserver", "")):
        words = re.findall(r"(?m)^    - (--.*)$", host.read(f"/etc/kubernetes/manifests/{name}.yaml"))
        start_unit(host, name, " ".join([name, *(word for word in words if not word.startswith(UNKNOWN_ETCD_OPTIONS)), further]))


def kubeadm_init(host, options):
    start_control_plane(host, options.removesuffix(" --upload-certs"))
    until("the endpoint answers", lambda: run(host, f"{KUBECTL} get --raw /readyz").returncode == 0)
    expect(host, f"{KUBECTL} create clusterrolebinding admins --clusterrole cluster-admin --group kubeadm:cluster-admins")


def kubeadm_join(host, first, endpoint):
    """Adds the etcd member as a learner, as kubeadm does."""
    copy_files(first, host, PKI, "ca.* sa.* front-proxy-ca.* etcd/ca.*")
    added = until("etcd accepts a member", lambda: run(first, f"{ETCDCTL} member add {host.name} --learner --peer-urls https://{host.address}:2380").stdout)
    members = re.search(r'ETCD_INITIAL_CLUSTER="(.*)"', added)[1]
    start_control_plane(host, f"--control-plane-endpoint {endpoint} --apiserver-advertise-address {host.address}",
                        f"--initial-cluster={members} --initial-cluster-state=existing")
    until("etcd promotes the member", lambda: run(first, f"{ETCDCTL} member promote {added.split()[1]}").returncode == 0)
    until(f"the API server of {host} is ready", lambda: is_ready(host))


def start_proxy(host, first):
    """Its log has a line for each change of a service."""
    expect(first, f"""echo '{{"apiVersion": "v1", "kind": "Node", "metadata": {{"name": "{host.name}"}},
        "status": {{"addresses": [{{"type": "InternalIP", "address": "{host.address}"}}]}}}}' | {KUBECTL} create -f -""")
    if not host.read("/etc/kubernetes/admin.conf"):
        copy_files(first, host, "/etc/kubernetes", "admin.conf")
    start_unit(host, "kube-proxy", "kube-proxy --kubeconfig /etc/kubernetes/admin.conf --proxy-mode nftables --cluster-cidr 10.244.0.0/16 --vmodule config=4 "
               "--oom-score-adj 0 --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0")
