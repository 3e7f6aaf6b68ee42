#pragma once

#include "config/machine_entry.h"

#include <QByteArray>
#include <QMap>
#include <QStringList>

#include <optional>

/// An *admission* is a signed message that says that a machine has joined or left the cluster. Only
/// root can read the signing key, so the unprivileged daemons can relay admissions but cannot forge
/// them. See "Joining" in docs/PROTOCOL.md. Thread: any.
namespace clustd::runner {

/// The file with the key that signs joins and departures. Like the files below, it is in the state
/// directory, which the daemon cannot read.
inline constexpr const char *kJoinKeyFileName = "join-key";
/// The file that lists the signed joins and departures that have already been applied to the
/// configuration file.
inline constexpr const char *kAdmissionsFileName = "admissions";
/// The file in which `clustd leave` stores the signed message that this machine has left.
inline constexpr const char *kDepartureFileName = "departure";
/// The file in which `clustd invite` stores information for joining machines, such as the
/// database's access rules (provisioning::JoinNotes). A joining machine receives this information
/// in the signed join reply, together with the configuration.
inline constexpr const char *kJoinNotesFileName = "join-notes";

/// A signed message that adds, changes or removes one machine's entry in `cluster.machines`.
struct Admission
{
    config::MachineEntry entry;
    quint64 sequenceNumber
        = 0; ///< Sequence number per machine id. A higher number supersedes a lower one.
    /// The signed text form, such as "cm-2 ws://10.0.0.2:3001 voter 1 PROOF".
    QString signedText;
};

/// The key that signs joins and departures. All machines of a cluster have the same key, and only
/// root can read it.
class JoinKey
{
public:
    [[nodiscard]] static JoinKey generate();
    /// Returns nothing if @p text is not a valid key.
    [[nodiscard]] static std::optional<JoinKey> fromText(const QByteArray &text);
    /// Returns nothing if the directory contains no valid key.
    [[nodiscard]] static std::optional<JoinKey> readFrom(const QString &stateDir);
    [[nodiscard]] const QByteArray &text() const { return m_base64Key; }

    [[nodiscard]] Admission sign(const config::MachineEntry &entry, quint64 number) const;
    /// Parses @p line. Returns nothing if it is malformed or was not signed with this key.
    [[nodiscard]] std::optional<Admission> verify(const QString &line) const;
    /// Returns a MAC over the configuration and the list of signed joins and departures. It proves
    /// to a joining machine that both come from root, not from the unprivileged daemon.
    [[nodiscard]] QByteArray signJoinConfig(
        const QByteArray &yaml, const QStringList &admissions) const;

    friend bool operator==(const JoinKey &, const JoinKey &) = default;

private:
    [[nodiscard]] QByteArray computeMac(const QByteArray &message) const;

    QByteArray m_base64Key;
};

/// A set of signed joins and departures, which keeps only the newest one for each machine.
class Admissions
{
public:
    Admissions() = default;
    /// Parses one admission from each line, and drops the lines that are not signed with the key.
    Admissions(const JoinKey &key, const QStringList &lines);
    [[nodiscard]] static Admissions readFrom(const JoinKey &key, const QString &stateDir);

    /// Stores the admission if it is newer than the one stored for the same machine. Otherwise
    /// returns false and changes nothing.
    bool add(const Admission &admission);
    /// Returns the sequence number of the machine's newest join or departure, or 0 if there is
    /// none.
    [[nodiscard]] quint64 numberOf(const QString &id) const;
    [[nodiscard]] QList<Admission> all() const { return m_admissionsByMachineId.values(); }
    [[nodiscard]] QStringList signedAdmissionTexts() const;
    /// Returns all admissions, one per line, as they are stored on disk.
    [[nodiscard]] QByteArray toFileContent() const
    {
        return (signedAdmissionTexts().join(u'\n') + u'\n').toUtf8();
    }

private:
    QMap<QString, Admission> m_admissionsByMachineId; ///< Keyed by the machine id in lower case.
};

/// In the join reply, marks an admission that the inviting machine has not yet applied to its
/// configuration file. Such an admission may be the joining machine's own earlier departure. The
/// joining machine needs to see it, to give its new admission a higher sequence number.
inline constexpr QLatin1StringView kPendingAdmissionPrefix("pending: ");

/// Formats a joining machine's nonce as a line of the signed join reply. The nonce prevents the
/// reply from being replayed to another machine. It is hex-encoded, so that a compromised daemon
/// cannot inject further lines through it.
[[nodiscard]] QString formatNonceForJoinReply(const QString &nonce);

/// Returns the trimmed content of a small file in the state directory; empty if it cannot be read.
[[nodiscard]] QByteArray readStateFile(const QString &stateDir, const char *name);

} // namespace clustd::runner
