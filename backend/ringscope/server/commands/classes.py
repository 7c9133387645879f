"""The command that lists the stored classes."""

from typing import Annotated

from msgspec import Meta

from ringscope.server.commands.table import rest
from ringscope.server.problems import unauthorized
from ringscope.server.services import Services
from ringscope.server.wire.submissions import ClassList

OfGuests = Annotated[bool, Meta(description="list the classes of all guests; needs the token")]


@rest("GET /api/classes")
def list_classes(server: Services, guests: OfGuests = False) -> ClassList:
    """List your classes, newest first. A class stays until `DELETE /api/grade-log/{id}`.

    On a shared server, a request without the token gets only the classes that were uploaded with
    the same `Ringscope-Guest` header.
    """
    classes = server.storage.logs.classes
    caller = server.caller
    if guests and not caller.is_staff:
        raise unauthorized("you need the server's token to list the classes of guests")
    listed = classes.list_of_guests() if guests else classes.list_for(caller)
    return ClassList(listed, caller.is_staff, not (caller.trusted or caller.is_staff))
