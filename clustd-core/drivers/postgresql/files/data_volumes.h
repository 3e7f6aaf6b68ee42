#pragma once

#include "drivers/contract/driver_state_file.h"
#include "drivers/postgresql/files/data_directory.h"
#include "drivers/postgresql/files/repair_problem.h"

namespace clustd::drivers {

/// A part of the database that is not in its place.
struct DataAbsence
{
    RepairProblem problem;
    /// True if the volume is missing or holds other files, so that a base backup would fill the
    /// wrong place.
    bool isVolumeMissing = false;
};

/// Finds out whether the data directory, the WAL and all tablespaces are in place (rule D10). It
/// remembers their mount points, to tell a volume that is not mounted from one that is empty.
///
/// Thread: the driver chain's.
class DataVolumes
{
public:
    DataVolumes(const ProcessScope &scope, const QString &driver);

    /// Records the mount points of @p data, which must be complete.
    void record(const DataDirectory &data) const;
    void forget() const { m_mountPointsFile.remove(); }

    /// @param isRecognized whether @p data have the expected stamp. Any other database in the place
    /// of an unmounted volume is a leftover that the volume usually hides.
    [[nodiscard]] std::optional<DataAbsence> findAbsence(
        const DataDirectory &data, bool isRecognized) const;

private:
    [[nodiscard]] std::optional<DataAbsence> findUnmountedVolume(const QString &directory) const;

    /// Each line holds a directory and its mount point, separated by a tab.
    const DriverStateFile m_mountPointsFile;
    const QString m_fileName;
};

} // namespace clustd::drivers
