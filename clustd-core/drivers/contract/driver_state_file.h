#pragma once

#include "drivers/contract/process_scope.h"

#include <QByteArray>
#include <QString>

namespace clustd::drivers {

/// A small file in the state directory, for driver state that must survive a reboot. Nothing is
/// stored if no state directory is set (ProcessScope::place is empty).
///
/// Errors: a failed write is logged as a warning.
class DriverStateFile
{
public:
    /// @param what the suffix of the file's name, for example "touched"
    DriverStateFile(const ProcessScope &scope, const QString &driver, const QString &what);

    [[nodiscard]] bool exists() const;
    /// The file's content; empty if the file does not exist.
    [[nodiscard]] QByteArray readAll() const;
    /// Replaces the file's content. The data is on disk when this returns.
    void write(const QByteArray &text = {}) const;
    void remove() const;

    /// Renames all state files of a driver after the driver was renamed in the configuration.
    static void moveToNewDriverName(
        const ProcessScope &scope, const QString &from, const QString &to);

private:
    QString m_path;
};

} // namespace clustd::drivers
