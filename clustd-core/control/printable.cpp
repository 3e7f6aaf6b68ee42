#include "control/printable.h"

#include "util/escaped_text.h"

namespace clustd::control {

QString printable(const QString &text)
{
    return dotted(text);
}

} // namespace clustd::control
