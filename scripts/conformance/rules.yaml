# The pause image never exits, not even in a Job.
- {image: "*/pause:*", behavior: running}
# The specs use this tag for an image that cannot be pulled.
- {image: "*:404", behavior: "pending,reason=ImagePullBackOff"}
