import ringscope as rs


class Beacon(rs.Program):
    folder, command = "beacon", "main.py"
    hosts = [f"vm{n}" for n in range(1, 6)]
