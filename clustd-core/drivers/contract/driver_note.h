#pragma once

#include "drivers/contract/process_scope.h"

#include <QByteArray>
#include <QString>

namespace clustd::drivers {

/// What a driver must still know after a restart of this machine: a small file in the state folder.
/// Where ProcessScope::place is empty, nothing is kept. Errors: a write that fails is a warning in
/// the log.
class DriverNote
{
public:
    /// @param what ends the file's name: "touched"
    DriverNote(const ProcessScope &scope, const QString &driver, const QString &what);

    [[nodiscard]] bool isThere() const;
    /// Empty where it is not there.
    [[nodiscard]] QByteArray text() const;
    /// On disk when this returns.
    void write(const QByteArray &text = {}) const;
    void remove() const;

    /// The driver @p from is called @p to from now on.
    static void moveAll(const ProcessScope &scope, const QString &from, const QString &to);

private:
    QString m_path;
};

} // namespace clustd::drivers
