#include "arguments.h"
#include "commands/command_table.h"
#include "config/config_text.h"
#include "control/control_api.h"
#include "output.h"
#include "report/report_contents.h"
#include "util/run_to_end.h"

#include <QDateTime>
#include <QDir>
#include <QJsonArray>
#include <QSysInfo>
#include <QTemporaryDir>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

constexpr std::chrono::seconds kPackTimeout{60};

QByteArray introduction(const std::vector<ReportFile> &files, bool withOutput)
{
    QString text = u"Written by 'clustd report' for a bug report.\n\n"_s;
    for (const ReportFile &file : files)
        text += u"%1 %2\n"_s.arg(file.name, -16).arg(file.what);
    text += u"\nSecrets, tokens and passwords that clustd knows of were replaced by ***"_s;
    text += withOutput ? u".\nThe output of the drivers is included, as you asked.\n"_s
                       : u", and the output of the drivers was left out.\n"_s;
    return (text
        + u"Review the report before you share it: a command line may contain a password that "
          u"clustd did not recognise.\n"_s)
        .toUtf8();
}

Result<void> write(const QString &path, const QByteArray &bytes)
{
    QFile file(path);
    // Never through what somebody else has put there.
    const auto owner = QFileDevice::ReadOwner | QFileDevice::WriteOwner;
    if (file.open(QIODevice::WriteOnly | QIODevice::NewOnly, owner)
        && file.write(bytes) == bytes.size() && file.flush())
        return {};
    return fail(
        ErrorCode::System, path, file.errorString(), u"choose another file with --output FILE"_s);
}

/// A .tar.gz with @p files in a folder called @p name.
Result<QByteArray> pack(const std::vector<ReportFile> &files, const QString &name)
{
    const QTemporaryDir folder;
    const QDir inner(folder.filePath(name));
    if (!folder.isValid() || !inner.mkpath(u"."_s))
        return fail(ErrorCode::System, folder.path(), folder.errorString(),
            u"free up space there, or set TMPDIR"_s);
    for (const ReportFile &file : files) {
        if (const Result<void> written = write(inner.filePath(file.name), file.contents); !written)
            return fail(written.error());
    }
    const ProgramResult tar = runToEnd({u"tar"_s, u"--create"_s, u"--gzip"_s, u"--owner=0"_s,
                                           u"--group=0"_s, u"--directory"_s, folder.path(), name},
        {.timeout = kPackTimeout});
    if (tar.hasSucceeded())
        return tar.output;
    return fail(ErrorCode::System, u"tar"_s,
        tar.end == ProgramResult::End::NotStarted ? u"is not installed"_s
                                                  : QString::fromUtf8(tar.errorOutput).trimmed());
}

ExitCode executeReport(const Arguments &arguments)
{
    const QString name = u"clustd-report-%1-%2"_s.arg(QSysInfo::machineHostName(),
        QDateTime::currentDateTimeUtc().toString(u"yyyyMMdd-hhmmss"_s));
    const QString path = QDir::current().absoluteFilePath(
        arguments.isSet(u"output"_s) ? arguments.value(u"output"_s) : name + u".tar.gz"_s);
    const bool withOutput = arguments.isSet(u"with-output"_s);
    printNote(u"collecting data, which may take a minute"_s);
    std::vector<ReportFile> files = reportContents(
        config::findConfigFile(arguments.config()).value_or(QString()), withOutput);
    files.insert(files.begin(),
        {u"README.txt"_s, u"what is in this report"_s, introduction(files, withOutput)});
    const Result<QByteArray> archive = pack(files, name);
    if (!archive)
        return report(archive.error(), arguments);
    if (const Result<void> written = write(path, *archive); !written)
        return report(written.error(), arguments);

    QJsonArray list;
    for (const ReportFile &file : files) {
        list += QJsonObject{
            {u"name"_s, file.name}, {u"what"_s, file.what}, {u"bytes"_s, file.contents.size()}};
        if (!arguments.isJson())
            printOut(u"%1 %2\n"_s.arg(file.name, -16).arg(file.what));
    }
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, true}, {u"file"_s, path},
            {u"contents"_s, list}});
    else
        printOut(u"\nin %1\nReview the report before you share it.\n"_s.arg(path));
    return ExitCode::Done;
}

} // namespace

Command reportCommand()
{
    return {.name = u"report"_s,
        .summary = u"Create an archive for a bug report, without secrets"_s,
        .details
        = u"The .tar.gz file contains the versions, the configuration, the results of the "
          u"checks, the status, the events and the log of the systemd unit. The command "
          u"works even if clustd is not running or the configuration is invalid. Run it as "
          u"root or as the daemon's user."_s,
        .options
        = {{u"output"_s,
               u"Write the archive to this file (default: a file in the current directory)."_s,
               u"FILE"_s},
            {u"with-output"_s,
                u"Include the output of the drivers, which may contain passwords."_s}},
        .isLocal = true,
        .run = executeReport};
}

} // namespace clustd::daemon
