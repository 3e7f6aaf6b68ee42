#pragma once

#include "control/control_api.h"
#include "control/event_filter.h"
#include "storage/journal_file.h"
#include "util/strong_id.h"
#include "wire/cbor_bytes.h"

#include <QObject>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <tuple>
#include <vector>

namespace clustd::storage {

/// The cluster's timeline as this machine knows it: its own events, and those that other machines
/// told it. Numbered in the order of arrival here, so that a number once seen always means the same
/// event; sortByTime() gives the order in which things happened.
///
/// Bounded in memory and, where a file is named, on disk (JSON lines). What the file holds is read
/// back at the next start, numbers included.
///
/// Thread: the cluster thread; the file is written by a thread of its own. Owner: Node.
/// Errors: none; a file that cannot be written is told by fileFailed() and costs nothing else.
class Journal : public QObject
{
    Q_OBJECT
public:
    struct Limits
    {
        std::size_t entriesMax = 5000; ///< In memory
        qint64 fileBytesMax = 8 * 1024 * 1024; ///< Of each of the two files
        qsizetype linesReadBack = kLinesReadBack;
    };
    struct Stamp
    {
        QString time; ///< ISO 8601, UTC, milliseconds
        std::int64_t bootUs = 0;
    };

    /// @param node this machine's id. @param file absolute path; empty: memory only.
    explicit Journal(QString node, const QString &file = {}, QObject *parent = nullptr);
    /// @param stamp for tests: where times come from
    Journal(QString node, const QString &file, Limits limits, std::function<Stamp()> stamp,
        QObject *parent = nullptr);
    /// @param past the last lines of its file, at most kLinesReadBack; those to come go to @p sink
    Journal(QString node, const QList<QByteArray> &past, std::unique_ptr<LineSink> sink,
        QObject *parent = nullptr);
    ~Journal() override;

    static constexpr qsizetype kLinesReadBack = 2000;

    /// Something happened on this machine. In @p detail floats become whole numbers and long texts
    /// are cut, so that it can be sent as it is.
    void append(const QString &event, Term term, const QCborMap &detail = {});

    /// Events of machine @p peer, with its numbers. Those that are known already, or that name
    /// another machine, are left out.
    void merge(const QString &peer, const std::vector<control::EventEntry> &entries);
    /// Adds @p offsetMs to the time of each event of @p peer that is merged from now on, so that
    /// the journal is in this machine's time even if the peer's wall clock differs.
    void setClockOffset(const QString &peer, std::int64_t offsetMs);
    /// The highest number of @p peer's that was merged; 0: none.
    [[nodiscard]] quint64 heardUpTo(const QString &peer) const;
    /// @p peer has begun to count anew (its file was lost).
    void forgetNumbersOf(const QString &peer);

    [[nodiscard]] const std::deque<control::EventEntry> &entries() const { return m_entries; }
    [[nodiscard]] quint64 lastSeq() const { return m_lastSeq; }
    /// The number of this machine's own latest event; 0: none.
    [[nodiscard]] quint64 lastOwnSeq() const { return m_lastOwnSeq; }
    [[nodiscard]] const QString &node() const { return m_node; }

    enum class Whose { All, Own };
    /// What drivers printed (control/output.h).
    enum class Output { Shown, Withheld };
    /// What a page may hold at most; one entry always fits.
    struct Extent
    {
        std::size_t entries = 0;
        qsizetype bytes = 512 * 1024;
    };
    struct Page
    {
        /// In order of their numbers, as control::toCbor() writes them: encoded once, when they
        /// happened, since thousands are asked for at a time.
        std::vector<wire::CborBytes> entries;
        quint64 first = 0; ///< Number of the first; 0: there is none
        quint64 next = 0; ///< To be handed in as @p since to go on
        bool lost = false; ///< Entries between @p since and the first one here are gone
    };
    /// The oldest entries after number @p since.
    [[nodiscard]] Page after(quint64 since, Extent most, Whose whose = Whose::All,
        Output output = Output::Shown, const control::EventFilter &filter = {}) const;
    /// The newest entries.
    [[nodiscard]] Page newest(Extent most, Whose whose = Whose::All, Output output = Output::Shown,
        const control::EventFilter &filter = {}) const;

Q_SIGNALS:
    /// entries() has grown.
    void grown();
    /// The file cannot be written; again with an empty text when it can.
    void fileFailed(const QString &why);

private:
    using Key = std::tuple<QString, std::int64_t, QString>; ///< Machine, boot time, wall time

    void readBack(const QList<QByteArray> &lines);
    void keep(control::EventEntry entry, quint64 originSeq);
    void add(control::EventEntry entry);
    void trim();
    [[nodiscard]] bool isWanted(
        const control::EventEntry &entry, Whose whose, const control::EventFilter &filter) const;
    [[nodiscard]] wire::CborBytes encoded(std::size_t index, Output output) const;
    [[nodiscard]] static Key keyOf(const control::EventEntry &entry);

    const QString m_node;
    const Limits m_limits;
    std::function<Stamp()> m_stamp;
    std::deque<control::EventEntry> m_entries;
    std::deque<wire::CborBytes> m_encoded; ///< m_entries as bytes
    std::set<Key> m_keys; ///< Of m_entries
    std::map<QString, quint64> m_heardUpTo;
    std::map<QString, std::int64_t> m_clockOffsetsMs;
    quint64 m_lastSeq = 0;
    quint64 m_lastOwnSeq = 0;
    std::int64_t m_lastBootUs = 0;
    std::unique_ptr<LineSink> m_file;
};

} // namespace clustd::storage
