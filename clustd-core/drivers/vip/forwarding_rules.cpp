#include "drivers/vip/forwarding_rules.h"

#include "util/read_file.h"
#include "util/run_to_end.h"

#include <QRegularExpression>
#include <QStandardPaths>
#include <QStringList>

#include <algorithm>
#include <chrono>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::chrono::seconds kRuleListingTimeout{3};

bool mayBeInPortRange(QString range, quint16 port)
{
    const QStringList ends = range.replace(u':', u'-').split(u'-');
    const quint16 last = ends.last().toUShort();
    return last == 0 || (ends.first().toUShort() <= port && port <= last);
}

bool mayBeInSubnet(const QString &text, const QHostAddress &address)
{
    const auto subnet = QHostAddress::parseSubnet(text.trimmed());
    return subnet.first.isNull() || address.isInSubnet(subnet);
}

/// Splits @p text into lines, without the quoted comments and names that could look like keywords.
QStringList linesWithoutQuotedText(QString text)
{
    static const QRegularExpression quotedText(uR"("[^"\n]*")"_s);
    return text.remove(quotedText).split(u'\n');
}

} // namespace

bool ForwardingRule::mayForward(const QHostAddress &address, const ServicePort &port) const
{
    return (family == QAbstractSocket::AnyIPProtocol || family == address.protocol())
        && (protocol.isEmpty() || protocol == port.protocol())
        && std::ranges::any_of(ports.split(u','),
            [&port](const QString &range) { return mayBeInPortRange(range, port.number); })
        && std::ranges::any_of(destinations.split(u','),
            [&address](const QString &subnet) { return mayBeInSubnet(subnet, address); });
}

ForwardingRules parseNftRuleset(const QString &text)
{
    static const QRegularExpression action(
        uR"(\s(dnat( ip6?)?( prefix| addr \. port)? to|(?<!type )redirect(?= to| comment|$)|tproxy( ip6?)? to))"_s);
    static const QRegularExpression protocol(uR"(\s(tcp|udp) dport )"_s);
    static const QRegularExpression destinations(uR"((?<!\.)\sip6? daddr (?|\{(.*?)\}|(\S+)))"_s);
    static const QRegularExpression ports(uR"( dport (?|\{(.*?)\}|(\S+)))"_s);
    ForwardingRules rules;
    auto family = QAbstractSocket::AnyIPProtocol;
    bool isOutputChain = false;
    for (const QString &line : linesWithoutQuotedText(text)) {
        if (line.startsWith(u"table ip "))
            family = QAbstractSocket::IPv4Protocol;
        else if (line.startsWith(u"table ip6 "))
            family = QAbstractSocket::IPv6Protocol;
        else if (line.startsWith(u"table "))
            family = QAbstractSocket::AnyIPProtocol;
        else if (line.startsWith(u"\tchain ") || line.contains(u" hook "))
            isOutputChain = line.contains(u" hook output ");
        else if (!isOutputChain && line.contains(action))
            rules.push_back({family, protocol.match(line).captured(1),
                destinations.match(line).captured(1), ports.match(line).captured(1)});
    }
    return rules;
}

ForwardingRules parseIptablesSave(const QString &text, QAbstractSocket::NetworkLayerProtocol family)
{
    static const QRegularExpression action(
        uR"(^-A (?!OUTPUT |POSTROUTING ).* -j (DNAT|REDIRECT|TPROXY|NETMAP)( |$))"_s);
    static const QRegularExpression protocol(uR"((?<!!) -p (tcp|udp) )"_s);
    static const QRegularExpression destinations(uR"((?<!!) -d (\S+))"_s);
    static const QRegularExpression ports(uR"((?<!!) --dports? (\S+))"_s);
    ForwardingRules rules;
    for (const QString &line : linesWithoutQuotedText(text)) {
        if (line.contains(action))
            rules.push_back({family, protocol.match(line).captured(1),
                destinations.match(line).captured(1), ports.match(line).captured(1)});
    }
    return rules;
}

ForwardingRules parseIpvsTable(const QString &text)
{
    // A service looks like "TCP  0A000064:0050 rr", or like "FWM  00000001 rr" for a firewall mark.
    static const QRegularExpression service(uR"(^(TCP|UDP) +(?:\[(.+)\]|(\w+)):(\w+))"_s);
    ForwardingRules rules;
    for (const QString &line : text.split(u'\n')) {
        if (line.startsWith(u"FWM"))
            rules.emplace_back();
        const QRegularExpressionMatch match = service.match(line);
        if (!match.hasMatch())
            continue;
        const QString address = match.capturedView(2).isEmpty()
            ? QHostAddress(match.capturedView(3).toUInt(nullptr, 16)).toString()
            : match.captured(2);
        rules.push_back({QAbstractSocket::AnyIPProtocol, match.captured(1).toLower(), address,
            QString::number(match.capturedView(4).toUInt(nullptr, 16))});
    }
    return rules;
}

QString findFirewallProgram(const QString &name)
{
    return QStandardPaths::findExecutable(
        name, {u"/usr/local/sbin"_s, u"/usr/sbin"_s, u"/sbin"_s, u"/usr/bin"_s});
}

ForwardingRules readForwardingRules()
{
    ForwardingRules rules
        = parseIpvsTable(QString::fromLatin1(readFileOrEmpty(u"/proc/net/ip_vs"_s)));
    const auto add = [&rules](const ForwardingRules &more) {
        rules.insert(rules.end(), more.begin(), more.end());
    };
    bool hasTimedOut = false;
    const auto outputOf = [&hasTimedOut](QStringList argv) {
        argv.first() = findFirewallProgram(argv.first());
        if (argv.first().isEmpty() || hasTimedOut)
            return QString();
        const ProgramResult result = runToEnd(argv, {.timeout = kRuleListingTimeout});
        hasTimedOut = result.end == ProgramResult::End::TimedOut;
        return QString::fromLatin1(result.output);
    };
    // --terse leaves out the contents of named sets, which can be large block lists.
    add(parseNftRuleset(outputOf({u"nft"_s, u"--terse"_s, u"list"_s, u"ruleset"_s})));
    // With "-t nat", these programs would load the kernel's NAT modules.
    for (const QString &suffix : {u"-save"_s, u"-legacy-save"_s}) {
        add(parseIptablesSave(outputOf({u"iptables"_s + suffix}), QAbstractSocket::IPv4Protocol));
        add(parseIptablesSave(outputOf({u"ip6tables"_s + suffix}), QAbstractSocket::IPv6Protocol));
    }
    if (hasTimedOut)
        rules.emplace_back(); // Any port may be forwarded.
    return rules;
}

} // namespace clustd::drivers
