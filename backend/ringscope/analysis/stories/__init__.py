"""Generate a story, which is a sequence of captioned scenes, from any run.

`StoryFacts` (in `facts`) collects what happened. The `*_scenes` modules turn these facts into
`Scene` objects (in `scene`), and `build` selects the most important scenes and returns them as a
`Lesson`. Begin with `build`.
"""
