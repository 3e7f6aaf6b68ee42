#pragma once

#include "config/config_loader.h"
#include "config/instance.h"
#include "provisioning/daemon_access.h"
#include "util/result.h"

#include <QByteArray>
#include <QJsonObject>
#include <QList>
#include <QUrl>

namespace clustd::provisioning {

/// What lets one machine join: docs/PROTOCOL.md, Joining.
struct Invitation
{
    QUrl machine; ///< For which it is meant; empty: any, also one that the file does not list
    QUrl at; ///< The machine to ask
    QByteArray token; ///< With the runner::JoinKey, behind a comma
    config::Instance instance = {}; ///< Of that machine, and of the one that joins

    /// The line to run there.
    [[nodiscard]] QString command() const;
};

/// Lets each of @p machines join within an hour, through the daemon of this machine. Either all or
/// none of them are empty, as in Invitation.
///
/// @param loaded the daemon's file, which the others will get. Refused if it does not suit them, or
///               if the daemon has not read it as it is now.
/// @param replaces ids of listed machines whose names a new machine may take at another address
/// Thread: main; blocks while the daemon is asked. Errors: Refused, and those of the request.
[[nodiscard]] Result<QList<Invitation>> invite(const config::Loaded &loaded, DaemonAccess &daemon,
    const QList<QUrl> &machines, const QStringList &replaces = {});

/// Why @p machine, one of those in the file, cannot use the same file; nothing: it can.
[[nodiscard]] std::optional<Error> whyNotFor(
    const config::Machine &machine, const config::Loaded &loaded);

/// The same of a machine that the file does not list yet.
[[nodiscard]] std::optional<Error> whyNotForMore(const config::Loaded &loaded);

/// For a person, who copies the lines.
[[nodiscard]] QString invitationsText(const QList<Invitation> &invitations);
[[nodiscard]] QJsonObject invitationsJson(const QList<Invitation> &invitations);

/// Whether the configuration keeps its secret in another file.
[[nodiscard]] bool hasSecretFile(const QByteArray &yaml);

} // namespace clustd::provisioning
