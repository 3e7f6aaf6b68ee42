#pragma once

#include "etcd/servers.h"

#include <QStringList>
#include <QUrl>

#include <functional>
#include <vector>

namespace clustd::etcd {

/// A voting member of etcd, as etcd itself lists it.
struct ListedMember
{
    QString id;
    QString name;
    QStringList hosts; ///< The addresses or names by which others reach it; never a loopback one.
    QList<QUrl> clientUrls;
    bool isLocal = false; ///< It runs on this host.
    bool isDown = false; ///< It has not shown that it is part of etcd's quorum.
};

/// Returns the voting members in an answer to /v3/cluster/member/list.
[[nodiscard]] std::vector<ListedMember> membersOf(const QJsonObject &answer);

/// Asks etcd for its members, and finds those of this host. Only if there are any does it probe all
/// members. @p done is called once, later, unless @p servers is destroyed first.
/// @param isOwnHost recognises names of this host that do not resolve to one of its addresses
void surveyMembers(Servers &servers, const std::function<bool(const QString &)> &isOwnHost,
    const std::function<void(const Result<std::vector<ListedMember>> &)> &done);

} // namespace clustd::etcd
