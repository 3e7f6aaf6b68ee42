#include "drivers/postgresql/server/unit_definition.h"

#include "drivers/postgresql/config/untrusted_files.h"

#include <QProcess>
#include <QRegularExpression>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

QString withoutQuotationMarks(QString text)
{
    return text.remove(u'"').remove(u'\'').trimmed();
}

QString expandUnitVariables(const QString &text, const QMap<QString, QString> &environment)
{
    static const QRegularExpression variable(uR"(\$+\{?(\w+)\}?)"_s);
    QString expanded;
    qsizetype end = 0;
    for (auto match = variable.match(text); match.hasMatch(); match = variable.match(text, end)) {
        expanded
            += text.mid(end, match.capturedStart() - end) + environment.value(match.captured(1));
        end = match.capturedEnd();
    }
    return expanded + text.mid(end);
}

} // namespace

QString UnitDefinition::propertiesOption()
{
    return u"--property=Id,LoadState,ActiveState,UnitFileState,MainPID,ExecStart,Environment,"
           u"EnvironmentFiles,PIDFile,RuntimeDirectory,RuntimeDirectoryMode"_s;
}

QList<UnitDefinition> UnitDefinition::parseAll(const QString &output)
{
    QList<UnitDefinition> units;
    for (const QString &block : output.split(u"\n\n"_s)) {
        UnitDefinition unit;
        for (const QString &line : block.split(u'\n'))
            unit.m_values.insert(line.section(u'=', 0, 0), line.section(u'=', 1));
        if (unit.value(u"LoadState"_s) == u"loaded")
            units += unit;
    }
    return units;
}

bool UnitDefinition::isEnabled() const
{
    return value(u"UnitFileState"_s) == u"enabled";
}

QMap<QString, QString> UnitDefinition::readEnvironment() const
{
    QStringList assignments = QProcess::splitCommand(value(u"Environment"_s));
    // Later files override earlier ones, and values() returns the last one first.
    for (QStringList files = m_values.values(u"EnvironmentFiles"_s); !files.isEmpty();) {
        const QString path = files.takeLast().section(u" (ignore_errors="_s, 0, 0);
        assignments
            += QString::fromLocal8Bit(readUntrustedFile(path, {}).value_or("")).split(u'\n');
    }
    QMap<QString, QString> environment;
    for (const QString &one : std::as_const(assignments))
        environment[one.section(u'=', 0, 0).trimmed()]
            = withoutQuotationMarks(one.section(u'=', 1));
    return environment;
}

QString UnitDefinition::dataDirectory() const
{
    // A bare "postgres" elsewhere in a command is the name of a user or a database.
    static const QRegularExpression server(
        uR"((^(\S*/)?|/bin/|\b(exec|env) )(postgres|postmaster)( |$)|\bpg_ctl (?=(.* )?start\b))"_s);
    // systemd prints the arguments without quotes, so a path with spaces ends at the next option.
    static const QRegularExpression option(
        uR"((?:^| )(?:-D ?|--pgdata[= ])(.+?)(?= -| start\b| ?[;&|]| \d?>|$))"_s);
    static const QRegularExpression packagedName(uR"(^postgresql(-?[\d.]+)?(@.+)?\.service$)"_s);

    if (const QString file = value(u"PIDFile"_s); file.endsWith(u"/postmaster.pid"))
        return file.section(u'/', 0, -2);
    const QString command = withoutQuotationMarks(
        value(u"ExecStart"_s).section(u"argv[]="_s, 1).section(u" ; ignore_errors="_s, 0, 0));
    const QRegularExpressionMatch program = server.match(command);
    if (!program.hasMatch() && !name().contains(packagedName))
        return {};
    const QMap<QString, QString> environment = readEnvironment();
    const QRegularExpressionMatch named = option.match(expandUnitVariables(
        program.hasMatch() ? command.mid(program.capturedEnd()) : command, environment));
    const QString path
        = named.hasMatch() ? named.captured(1).trimmed() : environment.value(u"PGDATA"_s);
    return path.startsWith(u'/') ? path : QString();
}

} // namespace clustd::drivers
