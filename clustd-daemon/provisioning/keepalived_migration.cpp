#include "provisioning/keepalived_migration.h"

#include "util/manual_path.h"

#include <QHostAddress>
#include <QRegularExpression>
#include <QSet>

#include <algorithm>
#include <utility>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;
using drivers::VirtualIp;

namespace {

using Directive = KeepalivedDirective;

const QStringList kAddressKeywords{u"virtual_ipaddress"_s, u"virtual_ipaddress_excluded"_s};

/// Whether @p keyword concerns only the VRRP protocol, announcements or keepalived's own process.
/// The settings for sending mail count too, because `smtp_alert` and the recipients are listed.
bool isIrrelevantKeyword(const QString &keyword)
{
    static const QRegularExpression irrelevant(QRegularExpression::anchoredPattern(
        u"state|interface|default_interface|(virtual_)?router_id|lvs_id|advert_int|authentication|"
        u"nopreempt|accept|debug|native_ipv6|promote_secondaries|strict_mode|global_tracking|"
        u"unicast_(peer|src_ip|ttl|fault_no_peer)|mcast_(src|dst)_ip|old_unicast_checksum|"
        u"(vrrp_)?(version|skip_check_adv_addr|check_unicast_src|down_timer_adverts|"
        u"lower_prio_no_advert|higher_prio_send_advert|(garp|gna)_interval|"
        u"garp_(master|lower_prio)_(delay|repeat))|"
        u"vrrp_(strict|mcast_group[46]|min_garp|startup_delay|iptables|ipsets)|"
        u"(vrrp|checker|bfd)_(priority|rt_priority|no_swap|cpu_affinity|process_name)|"
        u"max_auto_priority|process_names?|script_user|enable_script_security|dynamic_interfaces|"
        u"include_check|use_pid_dir|umask|log_unknown_vrids|"
        u"notification_email_from|smtp_(server|helo_name|connect_timeout)"_s));
    return irrelevant.match(keyword).hasMatch();
}

QString remedyForKeyword(const QString &keyword)
{
    static const QList<std::pair<QString, QString>> remedies{
        {u"vrrp_script|(vrrp_)?track_(script|process|file)"_s,
            u"write a 'check' for the service's driver, or add a driver of 'type: check' (--check)"_s},
        {u"notify.*"_s,
            withManualPath(
                u"for a message, set notify.command. Otherwise add an exec driver with \"run: "
                u"'SCRIPT; exec sleep infinity'\", 'on_failure: ignore' and 'timeouts: {stop: "
                u"1s}'. Add 'suspend: true' for the master, and 'run_on: others' for a backup. "
                u"clustd's sandbox hides /root and "
                u"/home from the script, and forbids most writes (see 'Notify scripts' in "
                u"/usr/share/doc/clustd/KEEPALIVED.md)"_s)},
        {u"smtp_alert.*|notification_email"_s, u"set notify.mail"_s},
        {u"virtual_routes"_s, u"set 'routes' in the vip driver, or the next master lacks them"_s},
        {u"static_(ipaddress|routes|rules)"_s,
            u"add these to the machine's network configuration, or they are gone after the next boot"_s},
        {u"priority|preempt(_delay)?"_s,
            u"if the service should return to a preferred machine, set cluster.prefer and cluster.failback"_s}};
    for (const auto &[pattern, remedy] : remedies) {
        if (keyword.contains(QRegularExpression(QRegularExpression::anchoredPattern(pattern))))
            return remedy;
    }
    return withManualPath(u"check whether you need it (see /usr/share/doc/clustd/KEEPALIVED.md)"_s);
}

QString optionOfEntry(const Directive &entry, const QString &option)
{
    const qsizetype at = entry.arguments.indexOf(option);
    return at < 0 ? QString() : entry.arguments.value(at + 1);
}

bool isEntryFor(const Directive &entry, const VirtualIp &vip)
{
    return QHostAddress(entry.keyword.section(u'/', 0, 0)) == vip.host();
}

std::vector<Directive> entriesOfLists(const Directive &block, const QStringList &keywords)
{
    std::vector<Directive> entries;
    for (const Directive *list : block.findAll(keywords))
        entries.insert(entries.end(), list->children.begin(), list->children.end());
    return entries;
}

/// Returns the sync group of @p instance, or the instance itself if it fails over alone.
const Directive *failoverGroupOf(const KeepalivedFile &file, const Directive &instance)
{
    for (const Directive *group : file.root.findAll({u"vrrp_sync_group"_s})) {
        for (const Directive &member : entriesOfLists(*group, {u"group"_s})) {
            if ((member.arguments + QStringList{member.keyword})
                    .contains(instance.arguments.value(0)))
                return group;
        }
    }
    return &instance;
}

/// A weight only changes the priority, whereas clustd would stop serving.
bool isTrackedWithoutWeight(const Directive &entry)
{
    return entry.arguments.isEmpty() || entry.arguments == QStringList{u"weight"_s, u"0"_s};
}

struct KeepalivedReviewer
{
    const KeepalivedFile &file;
    const QList<VirtualIp> &vips;
    bool hasFailback = false;
    QStringList losses = {};
    QSet<const Directive *> failoverGroups = {};

    void recordLoss(const Directive &directive, const QString &what, const QString &remedy)
    {
        losses += u"%1: clustd does not take over keepalived's %2; %3"_s.arg(
            directive.location, what, remedy);
    }

    void reviewAddress(const Directive &entry, const Directive &instance)
    {
        const auto vip = std::ranges::find_if(
            vips, [&](const VirtualIp &one) { return isEntryFor(entry, one); });
        if (vip == vips.end()) {
            losses
                += u"%1: keepalived also moves %2. Without another --vip or vip driver, it stays "
                   u"here until the next boot, and never moves"_s.arg(
                       entry.location, entry.keyword);
            return;
        }
        const Directive *group = failoverGroupOf(file, instance);
        if (!failoverGroups.isEmpty() && !failoverGroups.contains(group))
            recordLoss(*group, u"separate failover of "_s + group->arguments.value(0),
                u"all virtual IPs of a cluster move together, so use --instance to keep them apart"_s);
        failoverGroups += group;
        const QString length = entry.keyword.section(u'/', 1);
        if (!length.isEmpty() && length != vip->address.section(u'/', 1))
            recordLoss(entry, u"prefix length /"_s + length,
                u"check that %1 is correct"_s.arg(vip->address));
        const QStringList converted{
            u"dev "_s + vip->interface, u"label "_s + vip->label, u"scope global"_s};
        QStringList rest;
        for (qsizetype i = 0; i < entry.arguments.size(); ++i) {
            if (converted.contains(entry.arguments.mid(i, 2).join(u' ')))
                ++i;
            else
                rest += entry.arguments[i];
        }
        if (!rest.isEmpty())
            recordLoss(
                entry, u"'%1' for %2"_s.arg(rest.join(u' '), entry.keyword), remedyForKeyword({}));
    }

    void reviewTrackedInterface(const Directive &entry)
    {
        const auto tracksIt = [&entry](const VirtualIp &vip) {
            return vip.interface == entry.keyword || vip.trackedInterfaces.contains(entry.keyword);
        };
        if (!isTrackedWithoutWeight(entry) || std::ranges::none_of(vips, tracksIt))
            recordLoss(entry,
                (QStringList{u"track_interface"_s, entry.keyword} + entry.arguments).join(u' '),
                u"the vip driver has the key 'track_interface', but no weights"_s);
    }

    void reviewBlock(const Directive &block)
    {
        static const QStringList containers{
            u"global_defs"_s, u"vrrp_instance"_s, u"vrrp_sync_group"_s};
        const bool isPreemptionCovered = hasFailback || !block.findAll({u"nopreempt"_s}).empty();
        for (const Directive &directive : block.children) {
            const QString &keyword = directive.keyword;
            if ((isPreemptionCovered && (keyword == u"priority" || keyword == u"preempt"))
                || (keyword == u"group" && block.keyword == u"vrrp_sync_group")
                || isIrrelevantKeyword(keyword))
                continue;
            if (containers.contains(keyword)) {
                reviewBlock(directive);
            } else if (kAddressKeywords.contains(keyword) && directive.arguments.isEmpty()) {
                for (const Directive &entry : directive.children)
                    reviewAddress(entry, block);
            } else if (keyword == u"track_interface" && directive.arguments.isEmpty()) {
                for (const Directive &entry : directive.children)
                    reviewTrackedInterface(entry);
            } else {
                recordLoss(directive, keyword, remedyForKeyword(keyword));
            }
        }
    }
};

QStringList obstaclesToReplacing(const Directive &root)
{
    QStringList obstacles;
    if (const auto servers = root.findAll({u"virtual_server"_s}); !servers.empty())
        obstacles
            += u"%1: keepalived is also a load balancer (virtual_server), and clustd is not. Keep "
               u"keepalived, or first move the load balancing to a proxy and remove these blocks"_s
                   .arg(servers.front()->location);
    const auto refuseInterface = [&obstacles](const Directive &directive, const QString &keyword) {
        obstacles
            += u"%1: keepalived has %2, so the virtual IP would stay on its interface when clustd "
               u"moves it. Keep keepalived if you need that interface. Otherwise run 'systemctl "
               u"disable "
               u"--now keepalived' on all machines first"_s.arg(directive.location, keyword);
    };
    for (const Directive *one : root.findAll({u"use_vmac"_s, u"use_vmac_addr"_s, u"use_ipvlan"_s}))
        refuseInterface(*one, one->keyword);
    for (const Directive &entry : entriesOfLists(root, kAddressKeywords)) {
        if (entry.arguments.contains(u"use_vmac"_s))
            refuseInterface(entry, u"use_vmac"_s);
    }
    return obstacles;
}

} // namespace

void convertKeepalivedSettings(const KeepalivedFile &file, VirtualIp &vip)
{
    for (const Directive *instance : file.root.findAll({u"vrrp_instance"_s})) {
        const std::vector<Directive> entries = entriesOfLists(*instance, kAddressKeywords);
        const auto entry = std::ranges::find_if(
            entries, [&vip](const Directive &one) { return isEntryFor(one, vip); });
        if (entry == entries.end())
            continue;
        if (vip.interface.isEmpty())
            vip.interface = optionOfEntry(*entry, u"dev"_s);
        if (const auto named = instance->findAll({u"interface"_s});
            vip.interface.isEmpty() && !named.empty())
            vip.interface = named.back()->arguments.value(0);
        // The vip driver accepts only labels of this form, and only for IPv4.
        if (const QString label = optionOfEntry(*entry, u"label"_s);
            label.startsWith(vip.interface + u':') && !vip.address.contains(u':'))
            vip.label = label;
        for (const Directive *block : {instance, failoverGroupOf(file, *instance)}) {
            for (const Directive &tracked : entriesOfLists(*block, {u"track_interface"_s})) {
                if (isTrackedWithoutWeight(tracked) && tracked.keyword != vip.interface)
                    vip.trackedInterfaces += tracked.keyword;
            }
        }
        vip.trackedInterfaces.removeDuplicates();
    }
}

KeepalivedReview reviewKeepalived(
    const KeepalivedFile &file, const QList<VirtualIp> &vips, bool hasFailback)
{
    KeepalivedReviewer reviewer{file, vips, hasFailback};
    reviewer.reviewBlock(file.root);
    return {obstaclesToReplacing(file.root), reviewer.losses};
}

} // namespace clustd::provisioning
