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
    /// A function that sends a `join` request to the inviting machine. It authenticates with the
    /// credentials from the join token.
    using SendFunction = std::function<DaemonAccess::Answer(
        crypto::Credentials token, const QUrl &inviter, const QCborMap &params)>;

    /// Parses the arguments of the join command that `clustd invite` has printed. Errors: Usage.
    /// @param text the token, followed by a comma and the join key
    /// @param file the configuration that is to be written
    [[nodiscard]] static Result<JoinRequest> read(
        const QString &address, const QString &text, const QString &file, SendFunction sender);

    [[nodiscard]] const QUrl &inviter() const { return m_inviterUri; }
    [[nodiscard]] const runner::JoinKey &key() const { return *m_joinKey; }
    /// Returns whether this join command was issued by the cluster that @p config describes. The
    /// check is local, and it also works for a join token that is used up or has expired.
    [[nodiscard]] bool isFor(const config::Config &config) const;
    /// Whether the same join command has already written the configuration.
    [[nodiscard]] bool isDone() const { return m_hasWrittenConfig; }
    /// Records that this join command has written the configuration.
    [[nodiscard]] Result<void> noteDone() const { return writeProgressFile(true); }

    /// The inviting machine's reply to a join request. The first four members are authenticated
    /// with the join key. The other members come from that machine's daemon and are not verified.
    struct Answer
    {
        QByteArray yaml;
        runner::Admissions admissions;
        /// The admissions that the inviting machine has not yet applied to its configuration file.
        runner::Admissions pending;
        JoinNotes notes;
        /// Whether the join token also admits a machine that the configuration does not list.
        bool isOpen = false;
        bool hasMaster = false;
        /// Whether the inviting machine can reserve a role (witness or not) for this machine.
        /// Earlier releases cannot, and they refuse a request that names a role.
        bool reservesRole = false;
        QList<quint16> closed; ///< The requested ports that the inviter could not reach
    };
    /// Sends the join request. This machine may repeat the request, but no other machine can use
    /// the join token afterwards. Errors: those of the protocol.
    /// @param name The id for this machine, if the configuration does not list it yet.
    /// @param ports The ports of this machine that the inviting machine should try to reach.
    /// @param isWitness If set, asks the inviting machine to reserve that role (witness or not) for
    /// this machine. Set it only in the last request before the configuration is written.
    [[nodiscard]] tl::expected<Answer, wire::ResponseError> ask(const QString &name,
        const QList<quint16> &ports = {}, std::optional<bool> isWitness = {}) const;

private:
    [[nodiscard]] Result<void> writeProgressFile(bool isDone) const;

    SendFunction m_sendRequest;
    QUrl m_inviterUri;
    QByteArray m_joinToken;
    std::optional<runner::JoinKey> m_joinKey;
    /// The file that stores the invitation name, the nonce and whether the join is complete.
    QString m_progressFilePath;
    QByteArray m_joinTokenName; ///< The name in the join token
    QByteArray m_nonce;
    bool m_hasWrittenConfig = false;
};

} // namespace clustd::provisioning
