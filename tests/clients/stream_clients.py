"""Reads the log of the pod ``web``, runs a command in it and talks to its port 80, with the library named first."""

import asyncio
import socket
import sys


def use_kubernetes(kubeconfig: str) -> None:
    from kubernetes import client, config, stream

    api = client.CoreV1Api(config.new_client_from_config(kubeconfig))
    print(api.read_namespaced_pod_log("web", "default", tail_lines=1, _preload_content=False).read().decode(), end="")
    options = {"command": ["greet", "you"], "stdout": True, "stderr": True, "_preload_content": False}
    session = stream.stream(api.connect_get_namespaced_pod_exec, "web", "default", **options)
    session.run_forever()
    print(session.read_stdout(), session.read_stderr(), session.returncode, sep="|")
    connection = stream.portforward(api.connect_get_namespaced_pod_portforward, "web", "default", ports="80").socket(80)
    connection.sendall(b"hello")
    print(connection.recv(5).decode())


async def use_kr8s(kubeconfig: str) -> None:
    import kr8s.asyncio

    pod = await kr8s.asyncio.objects.Pod.get("web", api=await kr8s.asyncio.api(kubeconfig=kubeconfig))
    print(*[line async for line in pod.logs(tail_lines=1)])
    result = await pod.exec(["greet", "you"], check=False)
    print(result.stdout.decode(), result.stderr.decode(), result.returncode, sep="|")
    # The port that kr8s picks at random may belong to another test's connection, so this reserves one.
    with socket.socket() as reserved:
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("", 0))
        async with pod.portforward(80, local_port=reserved.getsockname()[1]) as port:
            reader, writer = await asyncio.open_connection("127.0.0.1", port)
            writer.write(b"hello")
            print((await reader.readexactly(5)).decode())
            writer.close()


if __name__ == "__main__":
    if sys.argv[1] == "kr8s":
        asyncio.run(use_kr8s(sys.argv[2]))
    else:
        use_kubernetes(sys.argv[2])
