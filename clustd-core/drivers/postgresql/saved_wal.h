#pragma once

#include "drivers/processes/account.h"

#include <QString>

#include <optional>

namespace clustd::drivers {

/// pg_rewind deletes the WAL that the master does not have any more, also where the copy could not
/// start without it. So its files get second names beside their folder for as long as that runs.
///
/// Thread: any. Errors: none; where no second names can be given, a new copy may be needed.
class SavedWal
{
public:
    /// @param dataFolder its server is down
    SavedWal(const QString &dataFolder, std::optional<Account> owner);
    ~SavedWal();
    Q_DISABLE_COPY_MOVE(SavedWal)

    /// What ends before @p parting, and so is the same in all copies, is there again.
    void restore(quint64 divergencePoint, quint64 fileSize) const;

private:
    const std::optional<Account> m_owner;
    QString m_walDirectory;
    QString m_linkDirectory; ///< Empty: there is none
    std::optional<Account> m_parentAccount; ///< Of the folder in which it lies, see keeperOf()
};

} // namespace clustd::drivers
