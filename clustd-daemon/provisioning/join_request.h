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

/// The joining machine's side of the protocol in docs/PROTOCOL.md, "Joining". Thread: main; blocks.
class JoinRequest
{
public:
    /// Sends a `join` request to the inviter, with the credentials of the token.
    using Sender = std::function<DaemonAccess::Answer(
        crypto::Credentials token, const QUrl &inviter, const QCborMap &params)>;

    /// Parses the arguments of the join command that `clustd invite` has printed. Errors: Usage.
    /// @param text the token, followed by a comma and the join key
    /// @param file the configuration that is to be written
    [[nodiscard]] static Result<JoinRequest> read(
        const QString &address, const QString &text, const QString &file, Sender sender);

    [[nodiscard]] const QUrl &inviter() const { return m_inviter; }
    [[nodiscard]] const runner::JoinKey &key() const { return *m_key; }
    /// Whether the command was printed by the cluster of @p config, even if its token is used or
    /// has expired. Sends nothing.
    [[nodiscard]] bool isFor(const config::Config &config) const;
    /// Whether the same join command has already written the configuration.
    [[nodiscard]] bool isDone() const { return m_isDone; }
    /// Records that this join command has written the configuration.
    [[nodiscard]] Result<void> noteDone() const { return writeRecord(true); }

    /// The seal covers the first four members. The others come from the inviter's daemon.
    struct Answer
    {
        QByteArray yaml;
        runner::Admissions admissions;
        runner::Admissions pending; ///< See runner::kPendingPrefix.
        JoinNotes notes;
        bool isOpen = false; ///< The token also admits a machine that the file does not list
        bool hasMaster = false;
        bool reservesRole = false; ///< An earlier release refuses a request that names a role.
        QList<quint16> closed; ///< The requested ports that the inviter could not reach
    };
    /// Sends the join request. This machine may repeat it, but no other machine can use the token
    /// afterwards. Errors: those of the protocol.
    /// @param name the id that this machine takes if it is not listed
    /// @param ports the ports of this machine that the inviter should try to reach
    /// @param isWitness reserves the role; only for the last request before the file is written
    [[nodiscard]] tl::expected<Answer, wire::ResponseError> ask(const QString &name,
        const QList<quint16> &ports = {}, std::optional<bool> isWitness = {}) const;

private:
    [[nodiscard]] Result<void> writeRecord(bool isDone) const;

    Sender m_sender;
    QUrl m_inviter;
    QByteArray m_token;
    std::optional<runner::JoinKey> m_key;
    QString m_recordPath; ///< The file that stores the next three members
    QByteArray m_invitationName; ///< The name in the join token
    QByteArray m_nonce;
    bool m_isDone = false;
};

} // namespace clustd::provisioning
