#pragma once

#include "config/machine_entry.h"

#include <QByteArray>
#include <QMap>
#include <QStringList>

#include <optional>

/// Signed records with which root on one machine tells root on the others that a machine has joined
/// or left. The daemons relay these records but cannot forge them. See "Joining" in
/// docs/PROTOCOL.md. Thread: any.
namespace clustd::runner {

/// Names of files in the state directory, which the daemon cannot read.
inline constexpr const char *kJoinKeyName = "join-key";
/// The admissions that have been applied to the configuration file.
inline constexpr const char *kAdmissionsName = "admissions";
/// This machine's own departure record, written by `clustd leave`.
inline constexpr const char *kDepartureName = "departure";
/// Lines that `clustd invite` leaves for machines that join; they are sealed with the admissions.
inline constexpr const char *kJoinNotesName = "join-notes";

/// A machine's signed statement about its own entry in `cluster.machines`.
struct Admission
{
    config::MachineEntry entry;
    quint64 number = 0; ///< Sequence number per machine id. A higher number supersedes a lower one.
    QString line; ///< "cm-2 ws://10.0.0.2:3001 voter 1 PROOF"
};

/// The signing key that the root users of all machines in a cluster share.
class JoinKey
{
public:
    [[nodiscard]] static JoinKey fresh();
    /// Returns nothing if @p text is not a valid key.
    [[nodiscard]] static std::optional<JoinKey> fromText(const QByteArray &text);
    /// Returns nothing if the directory contains no valid key.
    [[nodiscard]] static std::optional<JoinKey> readFrom(const QString &stateFolder);
    [[nodiscard]] const QByteArray &text() const { return m_text; }

    [[nodiscard]] Admission sign(const config::MachineEntry &entry, quint64 number) const;
    /// Parses @p line. Returns nothing if it is malformed or was not signed with this key.
    [[nodiscard]] std::optional<Admission> verify(const QString &line) const;
    /// Returns a MAC that proves that root has issued this configuration with these admissions.
    [[nodiscard]] QByteArray seal(const QByteArray &yaml, const QStringList &admissions) const;

    friend bool operator==(const JoinKey &, const JoinKey &) = default;

private:
    [[nodiscard]] QByteArray computeProof(const QByteArray &message) const;

    QByteArray m_text;
};

/// The newest admission of each machine.
class Admissions
{
public:
    Admissions() = default;
    /// Keeps only the @p lines that are signed with @p key.
    Admissions(const JoinKey &key, const QStringList &lines);
    [[nodiscard]] static Admissions readFrom(const JoinKey &key, const QString &stateFolder);

    /// Returns false, and changes nothing, unless @p admission is newer than the stored one.
    bool add(const Admission &admission);
    /// The sequence number of the newest admission for @p id, or 0 if there is none.
    [[nodiscard]] quint64 numberOf(const QString &id) const;
    [[nodiscard]] QList<Admission> all() const { return m_byId.values(); }
    [[nodiscard]] QStringList lines() const;
    /// The content of the admissions file.
    [[nodiscard]] QByteArray text() const { return (lines().join(u'\n') + u'\n').toUtf8(); }

private:
    QMap<QString, Admission> m_byId; ///< Keyed by the machine id in lower case.
};

/// In a sealed answer, this prefix marks an admission that the inviter has heard of but that its
/// file does not reflect yet. The joiner needs its number, to sign a higher one.
inline constexpr QLatin1StringView kPendingPrefix("pending: ");

/// The line that binds a sealed answer to one joining machine. The nonce is hex-encoded, so the
/// daemon cannot inject further lines through it.
[[nodiscard]] QString nonceLine(const QString &nonce);

/// Returns the trimmed content of a small file in the state directory; empty if it cannot be read.
[[nodiscard]] QByteArray readStateFile(const QString &stateFolder, const char *name);

} // namespace clustd::runner
