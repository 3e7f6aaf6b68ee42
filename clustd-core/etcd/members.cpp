#include "etcd/members.h"

#include "util/host_lookup.h"

#include <QElapsedTimer>
#include <QJsonArray>
#include <QNetworkInterface>
#include <QTimer>

#include <algorithm>
#include <memory>
#include <utility>

using namespace Qt::Literals::StringLiterals;

namespace clustd::etcd {
namespace {

constexpr std::chrono::milliseconds kGraceMin{300};

/// Such a host would mean a different machine to each reader.
bool isRelative(const QString &host)
{
    const QHostAddress address(host);
    return host == u"localhost" || address.isLoopback() || address == QHostAddress::AnyIPv4
        || address == QHostAddress::AnyIPv6;
}

QList<QUrl> urlsOf(const QJsonValue &list)
{
    QList<QUrl> urls;
    for (const QJsonValue url : list.toArray())
        urls << QUrl(url.toString());
    return urls;
}

/// The steps of surveyMembers(). The pending callbacks own it.
struct MemberSurvey : std::enable_shared_from_this<MemberSurvey>
{
    using Done = std::function<void(const Result<std::vector<ListedMember>> &)>;

    MemberSurvey(Servers &asked, std::vector<ListedMember> listed, Done then)
        : servers(asked)
        , members(std::move(listed))
        , done(std::move(then))
    {
    }

    void locate(const std::function<bool(const QString &)> &isOwnHost)
    {
        const QList<QHostAddress> own = QNetworkInterface::allAddresses();
        // Debian resolves the host's own name to 127.0.1.1.
        const auto isOwn
            = [own](const QHostAddress &one) { return one.isLoopback() || own.contains(one); };
        pending = 1;
        for (ListedMember &member : members) {
            for (const QString &host : std::as_const(member.hosts)) {
                const QHostAddress address(host);
                member.isLocal = member.isLocal || isOwnHost(host) || isOwn(address);
                if (member.isLocal || !address.isNull())
                    continue;
                ++pending;
                lookUpHost(host, LastAddresses::WithoutAnswer, &servers,
                    [self = shared_from_this(), &member, isOwn](const QHostInfo &info) {
                        member.isLocal
                            = member.isLocal || std::ranges::any_of(info.addresses(), isOwn);
                        self->finishLookup();
                    });
            }
        }
        finishLookup();
    }

    void finishLookup()
    {
        if (--pending > 0)
            return;
        if (std::ranges::none_of(members, &ListedMember::isLocal))
            return done(members);
        pending = 1;
        probing.start();
        QList<QUrl> endpoints = servers.endpoints();
        for (ListedMember &member : members) {
            member.isDown = true;
            for (const QUrl &url : std::as_const(member.clientUrls)) {
                if (isRelative(url.host()) && !member.isLocal)
                    continue;
                endpoints.removeAll(url);
                probe(url, member.id);
            }
        }
        // A firewall or a certificate may allow only the configured way to a member.
        for (const QUrl &url : std::as_const(endpoints))
            probe(url, soleMemberOn(url.host()));
        finishProbe();
    }

    [[nodiscard]] QString soleMemberOn(const QString &host) const
    {
        const auto isThere = [&host](const ListedMember &one) { return one.hosts.contains(host); };
        return std::ranges::count_if(members, isThere) == 1
            ? std::ranges::find_if(members, isThere)->id
            : QString();
    }

    /// An answer names the member that has sent it, unless etcd requires a login.
    void probe(const QUrl &url, const QString &presumedId)
    {
        ++pending;
        servers.probe(url, [self = shared_from_this(), presumedId](const Result<QJsonObject> &got) {
            const QString id
                = got ? (*got)[u"header"][u"member_id"].toString(presumedId) : QString();
            for (ListedMember &member : self->members)
                member.isDown = member.isDown && member.id != id;
            self->finishProbe();
        });
    }

    /// Once a majority has answered, a silent member is not awaited for its whole timeout.
    void finishProbe()
    {
        if (--pending == 0)
            return finish();
        if (2 * std::ranges::count(members, false, &ListedMember::isDown) > std::ssize(members))
            QTimer::singleShot(kGraceMin + 3 * std::chrono::milliseconds(probing.elapsed()),
                &servers, [self = shared_from_this()] { self->finish(); });
    }

    void finish()
    {
        if (const Done once = std::exchange(done, {}))
            once(members);
    }

    Servers &servers;
    std::vector<ListedMember> members;
    Done done;
    QElapsedTimer probing;
    int pending = 0;
};

} // namespace

std::vector<ListedMember> membersOf(const QJsonObject &answer)
{
    std::vector<ListedMember> members;
    for (const QJsonValue entry : answer[u"members"].toArray()) {
        if (entry[u"isLearner"].toBool())
            continue;
        const QString id = entry[u"ID"].toString();
        ListedMember member{id, entry[u"name"].toString(id), {}, urlsOf(entry[u"clientURLs"])};
        // A client URL may be that of a load balancer, so it is only the second choice.
        for (const QList<QUrl> &urls : {urlsOf(entry[u"peerURLs"]), member.clientUrls}) {
            for (const QUrl &url : member.hosts.isEmpty() ? urls : QList<QUrl>()) {
                if (!isRelative(url.host()))
                    member.hosts << url.host();
            }
        }
        members.push_back(std::move(member));
    }
    return members;
}

void surveyMembers(Servers &servers, const std::function<bool(const QString &)> &isOwnHost,
    const std::function<void(const Result<std::vector<ListedMember>> &)> &done)
{
    servers.ask(u"/v3/cluster/member/list"_s, {},
        [&servers, isOwnHost, done](const Result<QJsonObject> &answer) {
            if (!answer)
                return done(fail(answer.error()));
            std::vector<ListedMember> members = membersOf(*answer);
            if (members.empty())
                return done(fail(ErrorCode::Malformed, {}, u"etcd lists no members"_s, {}));
            std::make_shared<MemberSurvey>(servers, std::move(members), done)->locate(isOwnHost);
        });
}

} // namespace clustd::etcd
