#pragma once

#include "config/config.h"
#include "util/result.h"

#include <QStringList>

namespace clustd::provisioning {

/// Information about the inviting host that a joining machine needs besides the configuration.
/// `invite` stores these notes, and the runner appends them to the sealed list of admissions.
/// Earlier releases ignore the lines, since they are not signed as admissions. Thread: main.
struct JoinNotes
{
    QStringList accessRules = {}; ///< See drivers::LocalData::accessRules()
    bool isDatabaseEmpty = false;

    [[nodiscard]] static JoinNotes ofThisHost(const config::Config &config);
    /// Reads the notes among the @p lines of a `join` reply whose seal was verified.
    [[nodiscard]] static JoinNotes fromLines(const QStringList &lines);
    [[nodiscard]] QStringList lines() const;
    /// Writes the notes to the state directory. Errors: System.
    [[nodiscard]] Result<void> store(const config::Config &config) const;
};

} // namespace clustd::provisioning
