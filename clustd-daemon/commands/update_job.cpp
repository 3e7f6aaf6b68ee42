#include "commands/update_job.h"

#include "util/and_then.h"
#include "util/enum_names.h"
#include "util/read_file.h"
#include "util/replace_file.h"

#include <QFile>
#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>

#include <fcntl.h>
#include <sys/file.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {
constexpr qsizetype kReserveBytes = 1 << 18;
} // namespace

QString updateFile(const QString &name)
{
    return u"/var/lib/clustd-update/"_s + name;
}

Descriptor tryUpdateLock(const QString &name)
{
    Descriptor file(::open(
        QFile::encodeName(updateFile(name)).constData(), O_RDONLY | O_CREAT | O_CLOEXEC, 0600));
    if (::flock(file.get(), LOCK_EX | LOCK_NB) != 0)
        file.reset();
    return file;
}

Result<UpdateJob> UpdateJob::load()
{
    const QString path = updateFile(u"job.json"_s);
    if (!QFile::exists(path))
        return UpdateJob();
    const QJsonDocument json = QJsonDocument::fromJson(readFileOrEmpty(path));
    const auto phase = valueNamed<UpdatePhase>(json[u"phase"_s].toString());
    if (!phase)
        return fail(ErrorCode::Storage, path, u"is not the record of an update"_s,
            u"delete it, and run the update again"_s);
    return UpdateJob{*phase, json[u"words"_s].toVariant().toStringList(),
        json[u"reason"_s].toString(), json[u"boot"_s].toString(),
        json[u"masters"_s].toVariant().toStringList(), ExitCode{json[u"code"_s].toInt()},
        json[u"result"_s].toString()};
}

Result<void> UpdateJob::save() const
{
    const QJsonObject json{{u"phase"_s, nameOfValue(phase)},
        {u"words"_s, QJsonArray::fromStringList(words)}, {u"reason"_s, reason}, {u"boot"_s, boot},
        {u"masters"_s, QJsonArray::fromStringList(masters)}, {u"code"_s, std::to_underlying(code)},
        {u"result"_s, result}};
    const auto write
        = [&json] { return replaceFile(updateFile(u"job.json"_s), QJsonDocument(json).toJson()); };
    const QString reserve = updateFile(u"reserve"_s);
    if (phase == UpdatePhase::Requested)
        return andThen(replaceFile(reserve, QByteArray(kReserveBytes, '#')), write);
    const Result<void> written = write();
    return written || !QFile::remove(reserve) ? written : write();
}

} // namespace clustd::daemon
