"""Tells an endless loop from a slow computation, as far as the source shows the difference."""
import ast
import functools
import linecache
from typing import Iterator

from .problems import is_library

_EXITS = (ast.Break, ast.Return, ast.Raise, ast.Assert, ast.Yield, ast.YieldFrom)
_PURE_FUNCTIONS = {"len", "abs", "min", "max", "int", "float", "bool"}


def find_endless_loop(frames: list) -> "ast.AST | None":
    """A loop of the user's that cannot end, around one of these (frame, line) pairs."""
    for frame, line in frames:
        if line is None or is_library(frame.f_code.co_filename):
            continue
        for loop in _list_loops(frame.f_code.co_filename):
            if frame.f_code.co_firstlineno <= loop.lineno <= line <= loop.end_lineno and _is_endless(loop):
                return loop
    return None


@functools.cache
def _list_loops(path: str) -> list:
    """The unbounded loops of a file, but for those with a call, which may raise an exception or block."""
    try:
        nodes = list(ast.walk(ast.parse("".join(linecache.getlines(path)))))
    except (SyntaxError, ValueError, RecursionError):
        return []
    return [node for node in nodes if _is_unbounded(node) and not _has_call(node)]


def _is_unbounded(node: ast.AST) -> bool:
    if isinstance(node, ast.For) and isinstance(node.iter, ast.Call):
        return ast.unparse(node.iter.func).removeprefix("itertools.") in ("count", "cycle")
    return isinstance(node, ast.While)


def _has_call(loop: ast.AST) -> bool:
    parts = [loop] if isinstance(loop, ast.While) else loop.body
    calls = [node for part in parts for node in ast.walk(part) if isinstance(node, ast.Call)]
    return any(ast.unparse(call.func) not in _PURE_FUNCTIONS for call in calls)


def _list_conditions(node: ast.AST) -> "Iterator[ast.AST | None]":
    """The tests that lead to the exits within a statement, and None for an exit that depends on anything else."""
    if isinstance(node, _EXITS) or not any(isinstance(part, _EXITS) for part in ast.walk(node)):
        return
    yield node.test if isinstance(node, ast.If) else None
    for part in ast.iter_child_nodes(node):
        yield from _list_conditions(part)


def _is_endless(loop: ast.AST) -> bool:
    """Whether nothing in the loop can change a value that decides about its end."""
    conditions = [loop.test] if isinstance(loop, ast.While) else []
    conditions += [condition for statement in loop.body for condition in _list_conditions(statement)]
    if None in conditions or any(isinstance(statement, _EXITS) for statement in loop.body):
        return False

    deciding = {node for condition in conditions for node in ast.walk(condition)}
    others = set(ast.walk(loop)) - deciding
    names = {node.id for node in deciding if isinstance(node, ast.Name)} - _PURE_FUNCTIONS
    if any(isinstance(node, ast.NamedExpr) for node in deciding):
        return False
    return not any(isinstance(node, ast.Name) and node.id in names for node in others)
