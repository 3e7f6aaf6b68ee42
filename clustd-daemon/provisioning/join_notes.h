#pragma once

#include "config/config.h"
#include "util/result.h"

#include <QStringList>

namespace clustd::provisioning {

/// What a joining machine learns about the inviting host, beyond the configuration. `invite` stores
/// it, and the runner appends it to the sealed list of admissions. An earlier release ignores these
/// lines, since they are not signed as admissions. Thread: main.
struct JoinNotes
{
    QStringList accessRules = {}; ///< See drivers::LocalData::accessRules()
    bool isDatabaseEmpty = false;

    [[nodiscard]] static JoinNotes ofThisHost(const config::Config &config);
    /// Reads the notes among the @p lines of a `join` reply whose seal was verified.
    [[nodiscard]] static JoinNotes fromLines(const QStringList &lines);
    [[nodiscard]] QStringList lines() const;
    /// Errors: System.
    [[nodiscard]] Result<void> store(const config::Config &config) const;
};

} // namespace clustd::provisioning
