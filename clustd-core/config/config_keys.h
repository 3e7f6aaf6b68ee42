#pragma once

#include "config/config.h"

#include <QList>
#include <QString>

namespace clustd::config {

/// Compares and copies the member of Config that one configuration key sets.
struct Setting
{
    QString key; ///< The configuration key, such as "cluster.name".
    /// Describes a change of the value, such as "2s -> 3s", or returns an empty string if there is
    /// none. The pointer is null if changes are reported elsewhere.
    QString (*change)(const Config &old, const Config &updated);
    void (*copyMember)(Config &config, const Config &from);
};

/// Describes one configuration key: its row in docs/CONFIGURATION.md and clustd.yml(5), in
/// Markdown, and the members of Config that it sets.
struct KeyRow
{
    enum Applies { Live, AtStart };
    QString key; ///< A key such as "`http.bind`", or several related keys.
    /// Whether a change takes effect on reload (Live) or needs a restart (AtStart).
    Applies applies;
    QString byDefault; ///< The default value, or "required".
    QString meaning; ///< The description of the key, without the final full stop.
    QList<Setting> settings;
};

/// All configuration keys except those of drivers, which each driver type documents. Thread: any.
[[nodiscard]] const QList<KeyRow> &keyTable();

/// Copies from @p from to @p config either all keys that a reload applies (Live) or all keys that
/// need a restart (AtStart).
void takeKeys(KeyRow::Applies applies, Config &config, const Config &from);

} // namespace clustd::config
