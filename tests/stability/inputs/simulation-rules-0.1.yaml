# Every key that the first release accepts in a file of simulation rules.
- {namespace: shop, pod: web-*, labels: {app: web}, container: main, image: "web:*", behavior: "fail,exitCode=2"}
- {text: started, previous: true}
- {command: [cat, /etc/motd], stdout: hello, stderr: warning, exitCode: 1}
