#pragma once

#include "config/config.h"
#include "crypto/key_schedule.h"
#include "provisioning/daemon_access.h"
#include "provisioning/join_notes.h"
#include "provisioning/new_cluster.h"
#include "runner/admissions.h"
#include "util/result.h"

#include <optional>

namespace clustd::provisioning {

/// The side of the machine that joins in docs/PROTOCOL.md, Joining. Thread: main; blocks.
class JoinRequest
{
public:
    /// Sends a `join` request to the inviter, with the credentials of the token.
    using Sender = std::function<DaemonAccess::Answer(
        crypto::Credentials token, const QUrl &inviter, const QCborMap &params)>;

    /// From the line that `clustd invite` has printed. Errors: Usage.
    /// @param text the token, with the join key behind a comma
    /// @param file the configuration that is to be written
    [[nodiscard]] static Result<JoinRequest> read(
        const QString &address, const QString &text, const QString &file, Sender sender);

    [[nodiscard]] const QUrl &inviter() const { return m_inviter; }
    [[nodiscard]] const runner::JoinKey &key() const { return *m_key; }
    /// Whether the command was printed by the cluster of @p config, even if its token is used or
    /// has expired. Sends nothing.
    [[nodiscard]] bool isFor(const config::Config &config) const;
    /// Whether this very line has written the file before.
    [[nodiscard]] bool isDone() const { return m_isDone; }
    /// From now on it has.
    [[nodiscard]] Result<void> noteDone() const { return writeRecord(true); }

    /// The seal covers the first four members. The others come from the inviter's daemon.
    struct Answer
    {
        QByteArray yaml;
        runner::Admissions admissions;
        runner::Admissions pending; ///< See runner::kPendingPrefix.
        JoinNotes notes;
        bool isOpen = false; ///< The line is also for a machine that the file does not list
        bool hasMaster = false;
        bool reservesRole = false; ///< An earlier release refuses a request that names a role.
        QList<quint16> closed; ///< Of the ports that were asked about
    };
    /// May be asked again, by this machine alone. Errors: those of the protocol.
    /// @param name the id that this machine takes if it is not listed
    /// @param ports of this machine, to which the other one tries to connect
    /// @param isWitness reserves the role; only for the last request before the file is written
    [[nodiscard]] tl::expected<Answer, wire::ResponseError> ask(const QString &name,
        const QList<quint16> &ports = {}, std::optional<bool> isWitness = {}) const;

private:
    [[nodiscard]] Result<void> writeRecord(bool isDone) const;

    Sender m_sender;
    QUrl m_inviter;
    QByteArray m_token;
    std::optional<runner::JoinKey> m_key;
    QString m_recordPath; ///< Path of the file that holds the next three
    QByteArray m_invitationName; ///< Of the invitation
    QByteArray m_nonce;
    bool m_isDone = false;
};

} // namespace clustd::provisioning
