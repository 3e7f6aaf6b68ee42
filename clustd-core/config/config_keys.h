#pragma once

#include "config/config.h"

#include <QList>
#include <QString>

namespace clustd::config {

/// One member of a Config that a key sets.
struct Setting
{
    QString key; ///< "cluster.name"
    /// "2s -> 3s"; empty: nothing has changed. Null: that is told elsewhere.
    QString (*change)(const Config &old, const Config &updated);
    void (*copyMember)(Config &config, const Config &from);
};

/// A key of the configuration: its row of docs/CONFIGURATION.md and clustd.yml(5), with Markdown's
/// marks, and what it sets.
struct KeyRow
{
    enum Applies { Live, AtStart };
    QString key; ///< "`http.bind`", or several that belong together
    Applies applies; ///< Live: a reload applies it
    QString byDefault; ///< "required" where it must be there
    QString meaning; ///< Sentences without the last full stop
    QList<Setting> settings;
};

/// All keys but those of drivers, which their types explain. Thread: any.
[[nodiscard]] const QList<KeyRow> &keyTable();

/// Gives @p config what @p from says of all keys that a reload applies, or of all others.
void takeKeys(KeyRow::Applies applies, Config &config, const Config &from);

} // namespace clustd::config
