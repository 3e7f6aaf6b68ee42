#include "commands/loss_options.h"

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

QCommandLineOption acceptUnloggedLossOption()
{
    return {QString(kAcceptUnloggedLoss),
        u"Let this move empty PostgreSQL's unlogged tables and reset its unlogged sequences."_s};
}

QCommandLineOption acceptSlotLossOption()
{
    return {QString(kAcceptSlotLoss),
        u"Let this move lose PostgreSQL's logical slots, and do not wait for failover slots."_s};
}

QCborMap withAcceptedLosses(QCborMap params, const Arguments &arguments)
{
    if (arguments.isSet(kAcceptUnloggedLoss))
        params[u"accept_unlogged_loss"_s] = true;
    if (arguments.isSet(kAcceptSlotLoss))
        params[u"accept_slot_loss"_s] = true;
    return params;
}

} // namespace clustd::daemon
