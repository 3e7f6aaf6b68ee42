#pragma once

#include "drivers/contract/process_scope.h"
#include "util/result.h"

#include <QByteArray>
#include <QString>

namespace clustd::drivers {

/// `clustd driver` appends this suffix to ProcessScope::place for a service that it stops again.
constexpr QLatin1StringView kTrialRunPlaceSuffix{"/by-hand"};

/// A small file in the state directory, for driver state that must survive a reboot. Nothing is
/// stored if no state directory is set (ProcessScope::place is empty), or in a trial run.
///
/// Errors: Storage.
class DriverStateFile
{
public:
    /// @param what the suffix of the file's name, for example "touched"
    DriverStateFile(const ProcessScope &scope, const QString &driver, const QString &what);

    /// False if writes are discarded, as in a trial run.
    [[nodiscard]] bool isPersistent() const { return !m_path.isEmpty(); }
    [[nodiscard]] bool exists() const;
    /// The file's content; empty if the file does not exist.
    [[nodiscard]] QByteArray readAll() const;
    /// Replaces the file's content atomically. On success, the data are on disk. On failure, the
    /// caller must not begin the action that the file records.
    Result<void> write(const QByteArray &text = {}) const;
    /// Like write(), but only logs a failure. It is for records that no action has to wait for.
    void writeOrWarn(const QByteArray &text = {}) const;
    void remove() const;

    /// Renames all state files of a driver after the driver was renamed in the configuration.
    static void moveToNewDriverName(
        const ProcessScope &scope, const QString &from, const QString &to);

private:
    QString m_path;
};

} // namespace clustd::drivers
