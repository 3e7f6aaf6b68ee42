#include "util/manual_path.h"

#include <QFile>
#include <QFileInfo>

namespace clustd {

using namespace Qt::Literals::StringLiterals;

QString withManualPath(QString text)
{
    // The prefix is unknown at compile time, because `cmake --install --prefix` can change it.
    static const QString directory
        = QFile::symLinkTarget(u"/proc/self/exe"_s).section(u'/', 0, -3) + u"/share/doc/clustd"_s;
    static const bool isInstalled = QFileInfo::exists(directory);
    if (isInstalled)
        text.replace(u"/usr/share/doc/clustd"_s, directory);
    return text;
}

} // namespace clustd
