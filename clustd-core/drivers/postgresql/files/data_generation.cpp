#include "drivers/postgresql/files/data_generation.h"

#include "util/log_categories.h"

#include <csignal>
#include <system_error>
#include <thread>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kStampAdvanceIntervalMin = 2s;
constexpr Duration kLastStampTimeout = 500ms;

/// Returns the oldest stamp that the data with @p id may have. A record with another id is left
/// over from earlier data.
DataStamp readRecordedStamp(const DriverStateFile &file, quint64 id)
{
    const DataStamp recorded = DataStamp::fromText(file.readAll());
    return recorded.id == id ? recorded : DataStamp{id, 0};
}

} // namespace

DataGeneration::DataGeneration(const ProcessScope &scope, const QString &driver)
    : m_generationFile(scope, driver, u"generation"_s)
    , m_lastStampFile(scope, driver, u"stamp"_s)
{
    const QByteArrayList words = m_generationFile.readAll().split(' ');
    m_number = words.value(0).toULongLong();
    m_stampId = words.value(1).toULongLong();
}

DataGeneration::~DataGeneration()
{
    if (m_advanceResult.valid())
        (void)m_advanceResult.wait_for(kLastStampTimeout);
}

Result<void> DataGeneration::store(quint64 number, quint64 stampId)
{
    Result<void> stored
        = m_generationFile.write(QByteArray::number(number) + ' ' + QByteArray::number(stampId));
    if (stored) {
        m_number = number;
        m_stampId = stampId;
        m_stampedWalPosition.reset();
    }
    return stored;
}

Result<bool> DataGeneration::recognizes(const DataDirectory &data) const
{
    if (m_stampId == 0)
        return false;
    // Read the record first, because the background thread may advance both files in between.
    const DataStamp recorded = readRecordedStamp(m_lastStampFile, m_stampId);
    const Result<DataStamp> found = DataStamp::read(data);
    if (!found)
        return fail(found.error());
    return found->continues(recorded) && data.hasData();
}

bool DataGeneration::hasForeignStamp(const DataDirectory &data) const
{
    const quint64 id = DataStamp::read(data).value_or(DataStamp()).id;
    return isTracking() && id != 0 && id != m_stampId;
}

Result<void> DataGeneration::startTracking(const DataDirectory &data)
{
    // A trial run stores no state, and must leave the daemon's stamp as it is.
    if (m_stampId != 0 || !m_generationFile.isPersistent())
        return {};
    const Result<DataStamp> stamp = DataStamp::create(data);
    if (!stamp)
        return fail(stamp.error());
    return store(m_number, stamp->id);
}

Result<void> DataGeneration::stopTracking()
{
    return m_stampId == 0 ? Result<void>() : store(m_number, 0);
}

void DataGeneration::recordProgress(const DataDirectory &data, qint64 walPosition, Instant now)
{
    if (now < m_nextAdvanceAt || isAdvancing())
        return;
    collectAdvanceResult();
    if (std::exchange(m_stampedWalPosition, walPosition) == walPosition && !m_hasAdvanceFailed)
        return;
    m_nextAdvanceAt = now + kStampAdvanceIntervalMin;
    advanceStamp(data);
}

void DataGeneration::collectAdvanceResult()
{
    if (!m_advanceResult.valid())
        return;
    const Result<void> advanced = m_advanceResult.get();
    if (!advanced && !m_hasAdvanceFailed)
        qCWarning(lcDrivers).noquote() << advanced.error().text();
    m_hasAdvanceFailed = !advanced;
}

void DataGeneration::advanceStamp(const DataDirectory &data)
{
    if (m_stampId == 0 || isAdvancing())
        return;
    std::packaged_task<Result<void>()> task(
        [data, file = m_lastStampFile, id = m_stampId]() -> Result<void> {
            sigset_t all;
            ::sigfillset(&all);
            ::pthread_sigmask(SIG_SETMASK, &all, nullptr);
            const Result<DataStamp> stamp = DataStamp::advance(data, readRecordedStamp(file, id));
            if (!stamp)
                return fail(stamp.error());
            return file.write(stamp->toText());
        });
    m_advanceResult = task.get_future();
    try {
        std::thread(std::move(task)).detach();
    } catch (const std::system_error &) { // The next recordProgress() tries again.
        m_advanceResult = {};
        m_stampedWalPosition.reset();
    }
}

bool DataGeneration::isAdvancing() const
{
    return m_advanceResult.valid() && m_advanceResult.wait_for(0s) != std::future_status::ready;
}

} // namespace clustd::drivers
