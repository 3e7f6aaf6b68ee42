#pragma once

#include "config/machine_entry.h"

#include <QByteArray>
#include <QMap>
#include <QStringList>

#include <optional>

/// How root on one machine tells root on the others who has joined or left, through daemons that
/// cannot forge it: docs/PROTOCOL.md, Joining. Thread: any.
namespace clustd::runner {

/// Files of the state folder, which no daemon can read.
inline constexpr const char *kJoinKeyName = "join-key";
inline constexpr const char *kAdmissionsName = "admissions"; ///< Those that the file has had
inline constexpr const char *kDepartureName = "departure"; ///< One, from `clustd leave`
/// Lines that `clustd invite` leaves for machines that join; they are sealed with the admissions.
inline constexpr const char *kJoinNotesName = "join-notes";

/// What a machine says of its own entry.
struct Admission
{
    config::MachineEntry entry;
    quint64 number = 0; ///< Rises with each of that id, so that an earlier one counts no more
    QString line; ///< "cm-2 ws://10.0.0.2:3001 voter 1 PROOF"
};

/// The secret of all roots of a cluster.
class JoinKey
{
public:
    [[nodiscard]] static JoinKey fresh();
    /// Nothing: @p text is none.
    [[nodiscard]] static std::optional<JoinKey> fromText(const QByteArray &text);
    /// Nothing: there is none in that folder.
    [[nodiscard]] static std::optional<JoinKey> readFrom(const QString &stateFolder);
    [[nodiscard]] const QByteArray &text() const { return m_text; }

    [[nodiscard]] Admission sign(const config::MachineEntry &entry, quint64 number) const;
    /// Nothing: it was not signed with this key.
    [[nodiscard]] std::optional<Admission> verify(const QString &line) const;
    /// Proves that root has handed out these two.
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
    /// Those of @p lines that are signed with @p key.
    Admissions(const JoinKey &key, const QStringList &lines);
    [[nodiscard]] static Admissions readFrom(const JoinKey &key, const QString &stateFolder);

    /// False: it is not newer than the one that is here.
    bool add(const Admission &admission);
    /// Of the newest for @p id; 0: there is none.
    [[nodiscard]] quint64 numberOf(const QString &id) const;
    [[nodiscard]] QList<Admission> all() const { return m_byId.values(); }
    [[nodiscard]] QStringList lines() const;
    /// As it is stored.
    [[nodiscard]] QByteArray text() const { return (lines().join(u'\n') + u'\n').toUtf8(); }

private:
    QMap<QString, Admission> m_byId; ///< In small letters
};

/// The line of a sealed answer that binds it to one joiner. The daemon cannot add lines by it.
[[nodiscard]] QString nonceLine(const QString &nonce);

/// Of a small file in the state folder; empty where there is none.
[[nodiscard]] QByteArray readStateFile(const QString &stateFolder, const char *name);

} // namespace clustd::runner
