"""Layer 1, the emulated network (the course's EmulNet), which delivers, delays or loses messages.

Begin with `emulnet.EmulNet`. A fault describes what it does to messages as an `effect.Effect`. The
module `delivery` combines all active effects into the delivery outcome of each message, and a
`layer_queue.LayerQueue` holds delayed messages until they arrive.

There are two variants: `CourseNet` for students' C++, and the faster `SmallNet` for the failure
search.
"""
