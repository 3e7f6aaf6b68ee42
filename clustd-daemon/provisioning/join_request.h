#pragma once

#include "config/config.h"
#include "crypto/key_schedule.h"
#include "provisioning/daemon_access.h"
#include "provisioning/join_notes.h"
#include "provisioning/new_cluster.h"
#include "runner/admissions.h"
#include "util/result.h"

#include <QHostAddress>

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

    /// The inviting machine's reply to a join request. `yaml`, `admissions`, `pending` and `notes`
    /// are authenticated with the join key. The other fields come from that machine's unprivileged
    /// daemon and are not verified.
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
        /// The cluster's settled number (rule S6). It is 0 if there is none.
        quint64 clusterNumber = 0;
        QList<quint16> closed; ///< The requested ports that the inviter could not reach
        /// The source address of the request, as the inviting machine saw it. `closed` refers to
        /// this address.
        QHostAddress seenAddress = {};
    };
    /// Sends the join request and returns the reply. The first call binds the join token to this
    /// machine, which may then repeat the request. Errors: see docs/PROTOCOL.md, "Joining".
    /// @param name The id for this machine, if the configuration does not list it yet.
    /// @param ports The ports of this machine that the inviting machine should try to reach.
    /// @param isWitness Whether this machine joins as a witness. A master with version 0.10.0
    /// then checks that it supports synchronous replication with that layout. Give a value only in
    /// the last call before writing the configuration.
    [[nodiscard]] std::expected<Answer, wire::ResponseError> ask(const QString &name,
        const QList<quint16> &ports = {}, std::optional<bool> isWitness = {}) const;

private:
    [[nodiscard]] Result<void> writeProgressFile(bool isDone) const;

    SendFunction m_sendRequest;
    QUrl m_inviterUri;
    QByteArray m_joinToken;
    std::optional<runner::JoinKey> m_joinKey;
    /// The file that lets a repeated `join` resume. It stores m_joinTokenName, m_nonce and whether
    /// the configuration has been written.
    QString m_progressFilePath;
    QByteArray m_joinTokenName; ///< Identifies the join token. It is part of the token's text.
    QByteArray m_nonce;
    bool m_hasWrittenConfig = false;
};

} // namespace clustd::provisioning
