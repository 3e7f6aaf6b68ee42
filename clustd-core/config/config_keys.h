#pragma once

#include "config/config.h"

#include <QList>
#include <QString>

namespace clustd::config {

/// Connects one configuration key to the member of Config that stores its value. A reload compares
/// and copies that member through the two function pointers below.
struct Setting
{
    QString key; ///< The configuration key, such as "cluster.name".
    /// Describes how the value differs between two configurations, such as "2s -> 3s". Returns an
    /// empty string if the value is unchanged. The pointer is null if other code reports changes of
    /// this key.
    QString (*change)(const Config &old, const Config &updated);
    void (*copyValue)(Config &config, const Config &from);
};

/// Describes one configuration key: its documentation, and the members of Config that it sets. The
/// texts are in Markdown, and are used to generate docs/CONFIGURATION.md and clustd.yml(5).
struct KeyRow
{
    enum TakesEffect { Live, AtStart };
    QString key; ///< A key such as "`http.bind`", or several related keys.
    /// Whether a change takes effect on reload (Live) or needs a restart (AtStart).
    TakesEffect applies;
    QString byDefault; ///< The default value, or "required".
    QString meaning; ///< The description of the key, without the final full stop.
    QList<Setting> settings;
};

/// All configuration keys except those of drivers, which each driver type documents. Thread: any.
[[nodiscard]] const QList<KeyRow> &keyTable();

/// Copies one group of settings from one configuration into another.
/// @param applies selects the group: Live for the keys that a reload applies, or AtStart for the
/// keys that need a restart
void takeKeys(KeyRow::TakesEffect applies, Config &config, const Config &from);

} // namespace clustd::config
