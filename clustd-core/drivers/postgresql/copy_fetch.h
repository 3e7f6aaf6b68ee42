#pragma once

#include "drivers/contract/replication.h"
#include "drivers/postgresql/copy_places.h"
#include "drivers/postgresql/postgresql_settings.h"
#include "drivers/postgresql/psql_session.h"
#include "drivers/postgresql/repair_trouble.h"
#include "drivers/processes/tool_run.h"
#include "util/clock.h"

#include <QObject>
#include <QStringList>
#include <QTimer>

#include <functional>
#include <optional>

namespace clustd::drivers {

class CopyMemory;

/// Fetches a copy of the master's database, and sets it in the place of what lies here. Where the
/// disks have room for both, the old copy stays usable until then.
///
/// Thread: the chain's. Owner: CopyRepair.
/// Errors: troubled(), and it tries again, for as long as nobody cancels it.
class CopyFetch : public QObject
{
    Q_OBJECT
public:
    /// How a tool of PostgreSQL is run here, by its arguments.
    using ToolSpec = std::function<ChildSpec(const QStringList &argv)>;

    /// What lies here before.
    enum class Former {
        Beginning, ///< Of the master's data, or nothing: it is deleted
        Parted, ///< With writes that count for nothing: kept where that is possible
        Other ///< A database that is in use: kept, or nothing is done
    };

    /// @param master a session with its server; it and @p memory outlive this
    CopyFetch(PostgresqlSettings settings, CopyMemory &memory, PsqlSession &master, ToolSpec spec,
        const ProcessScope &scope, QString driver, QObject *parent);

    struct Source
    {
        QString host; ///< Of the master
        QString connection; ///< To it, without a database

        /// Without keepalives, a tool waits for hours on a master that has lost power. The user's
        /// own settings come later and win.
        [[nodiscard]] QString withKeepalives() const
        {
            return QStringLiteral("connect_timeout=10 keepalives_idle=10 keepalives_interval=5 "
                                  "keepalives_count=4 tcp_user_timeout=30000 ")
                + connection;
        }
    };
    void start(const Source &source, Former former);
    /// Another master: what is under way goes on, and the next try is made there.
    void setSource(const Source &source) { m_source = source; }
    [[nodiscard]] bool isAtWork() const { return m_isAtWork; }
    /// ended(false) follows as soon as its tool is gone.
    void cancel();
    /// Nothing: none is under way, or it is not known yet.
    [[nodiscard]] const std::optional<control::CopyRow> &progress() const { return m_progress; }

    /// The copy follows the master, so it was of use.
    void noteStreaming();

    /// Deletes in the background what is left of former copies.
    void tidy();
    /// Goes on with that another time.
    void stopTidying() { m_broom.cancel(); }

Q_SIGNALS:
    void ended(bool isFetched);
    void progressed();
    void troubled(const clustd::drivers::RepairTrouble &trouble);

private:
    void findPlaces();
    void makeRoom();
    void tellNoRoom();
    void copy();
    void noteDamage();
    void onCopied();
    [[nodiscard]] bool clear(bool hasRoom);
    void remove(const QStringList &paths, const std::function<void()> &then);
    void askProgress();
    void setProgress(const std::optional<control::CopyRow> &progress);
    void run(const QStringList &argv, const QString &what, const std::function<void()> &then,
        const QList<QByteArray> &environment = {}, bool isPgBasebackup = false);
    void again(const RepairTrouble &trouble);
    void againAfter(const Error &error);
    void end(bool isFetched);
    [[nodiscard]] bool isOwnWay() const;

    const PostgresqlSettings m_settings;
    CopyMemory &m_memory;
    PsqlSession &m_master;
    const ToolSpec m_spec;
    const QString m_nameAtMaster; ///< By which its server shows this copy
    const QString m_driver;
    Source m_source;
    Former m_former = Former::Beginning;
    std::optional<CopyPlaces> m_places;
    bool m_isAtWork = false;
    bool m_isCancelled = false;
    bool m_isMasterDamaged = false;
    bool m_isCleared = false; ///< The old copy had to go first
    QString m_kept; ///< Where it is now; empty: nowhere
    bool m_isUnproven = false; ///< The last copy has not followed the master yet
    quint64 m_failures = 0; ///< Of copies, in a row
    ToolRun m_tool;
    ToolRun m_broom;
    QTimer m_retry;
    QTimer m_look;
    Instant m_copyingSince{};
    std::optional<control::CopyRow> m_progress;
};

} // namespace clustd::drivers
