#pragma once

#include "config/config_loader.h"
#include "util/result.h"

#include <QJsonObject>

namespace clustd::daemon {

/// One machine's part in `clustd apply`, as questions and answers that may travel:
///
/// | `step` | does | answers with |
/// |---|---|---|
/// | check | reads `config` as this machine would, and looks whether it could run its drivers |
/// `changes` | | put | writes it, keeps the former one as FILE.old, and reloads; all or nothing | |
/// | undo | the same with the former one | |
///
/// Thread: main; blocks. Errors: Config, Refused, System.
class FileChange
{
public:
    explicit FileChange(QString file)
        : m_file(std::move(file))
    {
    }

    [[nodiscard]] Result<QJsonObject> ask(const QJsonObject &question);

private:
    [[nodiscard]] Result<QJsonObject> check();
    [[nodiscard]] Result<void> put(const QByteArray &yaml) const;
    void takeJoinKey() const;

    const QString m_file;
    QJsonObject m_offer; ///< The question that was checked
    config::Loaded m_former;
    config::Loaded m_fresh;
};

} // namespace clustd::daemon
