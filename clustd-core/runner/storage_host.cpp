#include "runner/storage_host.h"

#include "storage/journal.h"
#include "storage/settings.h"
#include "util/log_categories.h"

#include <utility>

#include <sys/mman.h>
#include <unistd.h>

namespace clustd::runner {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr qsizetype kSettingsMax = qsizetype{64} * 1024;

bool isOfDaemon(const QString &name)
{
    return name == QLatin1StringView(storage::kSettingsName);
}

} // namespace

StorageHost::StorageHost(
    DaemonLine &line, const QString &directory, storage::StateOwner owner, QString journal)
    : m_line(line)
    , m_owner(owner)
    , m_store(directory, std::move(owner))
    , m_journalPath(std::move(journal))
{
    using storage::VoteStore;
    connect(&line, &DaemonLine::said, this, [this](const FromDaemon &message) {
        if (const auto *order = std::get_if<ToStorage>(&message))
            std::visit([this](const auto &one) { take(one); }, *order);
    });
    connect(&m_store, &VoteStore::written, this, [this](quint64 write, Duration took) {
        // Only the newest of several waiting ones is written, and told.
        if (const auto stored = m_underWay.find(write); stored != m_underWay.end()) {
            m_vote = stored->second.state;
            m_commitment = stored->second.commitment;
            m_underWay.erase(m_underWay.begin(), std::next(stored));
        }
        m_line.say(VoteStored{write, took});
    });
    connect(&m_store, &VoteStore::failed, this, &StorageHost::failed);
    connect(
        &m_store, &VoteStore::fileFailed, this, [this](const QString &name, const QString &why) {
            if (isOfDaemon(name))
                m_line.say(FileNotStored{name, why});
        });
    connect(&m_store, &VoteStore::fileWritten, this, [this](const QString &name) {
        if (isOfDaemon(name))
            m_line.say(FileStored{name});
    });
    connect(&m_store, &VoteStore::probed, this,
        [this](const QString &why) { m_line.say(StorageProbed{why}); });
    connect(&m_store, &VoteStore::deleted, this, &StorageHost::deleted);
    if (m_journalPath.isEmpty())
        return;
    m_journal = std::make_unique<storage::JournalFile>(
        m_journalPath, storage::Journal::Limits().fileBytesMax, [this](const QString &why) {
            QMetaObject::invokeMethod(
                this, [this, why] { m_line.say(JournalFailed{why}); }, Qt::QueuedConnection);
        });
}

StorageHost::~StorageHost() = default;

Result<void> StorageHost::open(const storage::MachineNames &names)
{
    if (Result<void> opened = m_store.open(); !opened)
        return opened;
    m_store.setNames(names);
    const auto stored = m_store.load();
    if (!stored)
        return fail(stored.error());
    if (*stored) {
        m_vote = storage::formatState(m_owner, **stored);
        m_commitment = storage::formatCommitment((*stored)->commitment);
        m_isBeginning
            = m_vote == storage::formatState(m_owner, election::firstState(m_owner.machine));
    } else {
        m_commitment = m_store.loadFile(QLatin1StringView(storage::kCommitmentName));
    }
    m_settings = m_store.loadFile(QLatin1StringView(storage::kSettingsName));
    const QLatin1StringView kept(storage::kNamesName);
    keepFile(kept,
        storage::formatNames(
            storage::withEarlier(names, storage::parseNames(m_store.loadFile(kept)))));
    return {};
}

void StorageHost::keepFile(const QString &name, const QByteArray &bytes)
{
    if (m_store.loadFile(name) != bytes)
        m_store.writeFile(name, bytes);
}

void StorageHost::complete(Begin &begin) const
{
    begin.vote = m_vote;
    begin.commitment = m_commitment;
    begin.settings = m_settings;
}

Descriptor StorageHost::past() const
{
    if (m_journalPath.isEmpty())
        return {};
    Descriptor file(::memfd_create("clustd-journal", MFD_CLOEXEC));
    const QByteArray all
        = storage::JournalFile::readTail(m_journalPath, storage::Journal::kLinesReadBack)
              .join('\n');
    // What does not fit into memory is no journal that anybody could use.
    if (!file.isOpen() || ::write(file.get(), all.constData(), std::size_t(all.size())) < 0)
        qCWarning(lcDaemon, "not enough memory to load past events -> starting without them");
    return file;
}

void StorageHost::take(const StoreVote &order)
{
    const Result<election::DurableState> state = storage::parseState(m_owner, order.state);
    if (!state) {
        qCCritical(lcDaemon).noquote()
            << "the daemon sent a malformed vote -> not stored:" << state.error().text();
        return;
    }
    election::DurableState whole = *state;
    whole.commitment = storage::parseCommitment(order.commitment);
    m_underWay[order.write] = order;
    m_store.write({order.write, std::move(whole)});
}

void StorageHost::take(const StoreFile &order)
{
    if (!isOfDaemon(order.name))
        return;
    if (order.bytes.size() > kSettingsMax) {
        m_line.say(FileNotStored{order.name, u"the file is too large"_s});
        return;
    }
    m_settings = order.bytes;
    m_store.writeFile(order.name, order.bytes);
}

void StorageHost::take(const JournalLine &order)
{
    // With a line feed it would be several events.
    if (m_journal && !order.line.contains('\n'))
        m_journal->write(order.line);
}

} // namespace clustd::runner
