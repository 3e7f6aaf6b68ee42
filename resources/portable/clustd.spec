# clustd with libraries of its own, from the tree that resources/portable/pack has made.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none

Name: clustd
Version: %{clustd_version}
Release: 1
Summary: Runs a service on exactly one of several machines
License: MIT and others: see /usr/share/doc/clustd/libraries
%{?homepage:URL: %{homepage}}
Requires: systemd
Suggests: nftables
AutoReqProv: no
Provides: %{bundled}

%description
clustd runs a service on exactly one of several machines, and moves it
automatically when that machine dies, hangs, loses its network, fails its
health check or goes into maintenance.

This package contains the libraries that it needs. What 'rpm -q --provides'
shows as bundled is renewed with this package alone. Their licences are in
/usr/share/doc/clustd/libraries.

%install
cp -a %{tree}/. %{buildroot}

%files
%defattr(-,root,root)
%dir /etc/needrestart
%dir /etc/needrestart/*.d
%config(noreplace) /etc/needrestart/*.d/clustd.*
/usr/bin/clustd
/usr/libexec/clustd
/usr/lib/firewalld/services/clustd.xml
/usr/lib/systemd/system/clustd*
/usr/lib/sysusers.d/clustd.conf
/usr/share/bash-completion/completions/clustd
/usr/share/clustd
/usr/share/fish/vendor_completions.d/clustd.fish
/usr/share/zsh/*/_clustd
/usr/share/man/man*/clustd*
%doc /usr/share/doc/clustd

%pre
if [ -e /usr/libexec/clustd/uninstall ]; then
    echo "clustd was installed from its archive: run /usr/libexec/clustd/uninstall first" >&2
    exit 1
fi

%post
systemd-sysusers clustd.conf
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
# Only at the first installation: a reload drops the rules that are not permanent, such as those of Podman.
if [ "$1" -eq 1 ] && systemctl --quiet is-active firewalld; then firewall-cmd --quiet --reload; fi
/usr/libexec/clustd/upgrade-units

%preun
# Hands over, then stops the services in order. Enabled units that run on all machines are started again.
if [ "$1" -eq 0 ] && [ -d /run/systemd/system ]; then
    rm -f /etc/needrestart/restart.d/clustd@*.service
    systemctl stop clustd-update.service clustd-host.service clustd.service 'clustd@*.service'
    for file in /etc/clustd/*.yml; do
        [ ! -e "$file" ] || /usr/bin/clustd stop --config "$file" --keep-units 2>/dev/null || true
    done
    /usr/bin/clustd gate remove --all || true
    find /etc/systemd/system/multi-user.target.wants -name 'clustd*.service' -printf '%%f\n' | xargs -r systemctl --quiet disable
fi

%postun
if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi
