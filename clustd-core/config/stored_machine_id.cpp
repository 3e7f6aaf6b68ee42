#include "config/stored_machine_id.h"

#include "util/trusted_file.h"
#include "util/words.h"

#include <QDir>
#include <QFileInfo>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr qsizetype kIdFileBytesMax = 4096;

/// Whether the state directory is the default, `state-<id>`, which depends on the machine's id.
bool usesDefaultStateDirectory(const Config &config)
{
    const QString usual = u"state-"_s + QString::fromStdString(config.cluster.id.value());
    return config.stateDir == QFileInfo(config.file).absoluteDir().filePath(usual);
}

/// The machine id and address stored in @p directory, or an empty list if there are none.
QList<QByteArray> readStoredIdAndAddress(const QString &directory)
{
    const auto text
        = readTrustedFile(directory + u'/' + QLatin1StringView(kKeptName), kIdFileBytesMax);
    const QList<QByteArray> words = text.value_or(QByteArray()).trimmed().split(' ');
    return words.size() == 2 && isName(QString::fromUtf8(words[0])) ? words : QList<QByteArray>();
}

} // namespace

QByteArray keptNameText(const Config &config)
{
    return QByteArray::fromStdString(config.cluster.id.value()) + ' '
        + config.server.remoteAddress.toEncoded() + '\n';
}

QString keptName(const Config &config)
{
    const QByteArray address = config.server.remoteAddress.toEncoded();
    if (!config.cluster.isNamedByHost || address.isEmpty())
        return {};
    const QString present = QString::fromStdString(config.cluster.id.value());
    QStringList names;
    const QStringList directories = possibleStateDirectories(config);
    for (const QString &directory : directories) {
        if (const QList<QByteArray> words = readStoredIdAndAddress(directory);
            words.value(1) == address)
            names += QString::fromUtf8(words[0]);
    }
    return names.isEmpty() || names.contains(present) ? QString() : names.first();
}

QStringList defaultStateDirectories(const Config &config)
{
    const QDir directory = QFileInfo(config.file).absoluteDir();
    QStringList paths;
    for (const QString &name : directory.entryList({u"state-*"_s}, QDir::Dirs, QDir::Name))
        paths += directory.filePath(name);
    return paths;
}

QStringList possibleStateDirectories(const Config &config)
{
    return usesDefaultStateDirectory(config) ? defaultStateDirectories(config)
                                             : QStringList{config.stateDir};
}

bool isThisMachinesStateDirectory(const Config &config, const QString &directory)
{
    const QByteArray address = config.server.remoteAddress.toEncoded();
    return !address.isEmpty() && readStoredIdAndAddress(directory).value(1) == address;
}

} // namespace clustd::config
