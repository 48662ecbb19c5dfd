"""Turns rows into a model's inputs: those in memory, and plain files where Orrery's own reader is not installed."""
import csv
import datetime
import gzip
import io
import math
import os
import re
import unicodedata
import warnings

import numpy as np

PLAIN_NUMBER = re.compile(r"[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d+)?")
FRACTION_OR_THOUSANDS = re.compile(r"[+-]?[1-9]\d{0,2}[.,]\d{3}")
SWAPPED_MARKS = str.maketrans(".,", ",.")
GAP_MARKS = {"", "?", "-", "NA", "N/A", "n/a", "NaN", "nan", "null", "NULL", "None", "<NA>", "#N/A", "NaT"}
OTHER_FILES = "With Node and the npm package orrery, every file that a training takes is read."


def _text(cell):
    return " ".join(unicodedata.normalize("NFC", str(cell)).split())


def _folded(name):
    return re.sub(r"[\s_]+", " ", unicodedata.normalize("NFKC", _text(name)).lower())


def _number(cell, decimal):
    """None unless the cell is a finite number without groups of digits or a unit."""
    if isinstance(cell, datetime.timedelta):
        return cell.total_seconds()
    if isinstance(cell, datetime.date) and str(cell) != "NaT":
        time = cell if isinstance(cell, datetime.datetime) else datetime.datetime.combine(cell, datetime.time())
        return (time if time.tzinfo else time.replace(tzinfo=datetime.timezone.utc)).timestamp()
    text = _text(int(cell) if isinstance(cell, (bool, np.bool_)) else cell)
    if decimal == "comma" and isinstance(cell, str):
        text = text.translate(SWAPPED_MARKS)
    return float(text) if PLAIN_NUMBER.fullmatch(text) and math.isfinite(float(text)) else None


def _category(cell, decimal):
    """Equal numbers, such as 1, 01 and 1.0, are one category, and so are true, True and TRUE."""
    text = _text(cell)
    if text.lower() in ("true", "false"):
        return text.lower()
    numbers = [] if re.search(r"\d{16}", text) else [_number(cell, decimal), _number(cell, "point")]
    return next((number for number in numbers if number is not None), text)


def _decoded(data):
    if data.startswith(b"\x1f\x8b"):
        data = gzip.decompress(data)
    try:
        return data.decode("utf-16" if data[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig")
    except UnicodeDecodeError:
        return data.decode("cp1252", "replace")


def _csv_records(path, text):
    if not text.strip():
        raise ValueError(f"{path} is empty")
    if "\0" in text:
        raise ValueError(f"{path} is neither CSV nor Parquet: save it as one of them")
    first_line = re.match(r"[^\r\n]*", text.lstrip("\r\n")).group()
    separator = max(",;\t|", key=re.sub(r'"[^"]*"', "", first_line).count)
    reader = csv.reader(io.StringIO(text, newline=""), delimiter=separator)
    lines = (fields for fields in reader if "".join(fields).strip())
    names, records = next(lines, []), []
    for fields in lines:
        if len(fields) < len(names) or any(fields[len(names) :]):
            raise ValueError(
                f"{path}:{reader.line_num} has {len(fields)} fields, and the header {len(names)}: "
                "name all columns in the first line, remove remarks, and quote numbers that contain the separator. "
                + OTHER_FILES
            )
        record = {}
        for name, field in zip(names, fields):
            record.setdefault(name, field)
        records.append(record)
    return records, separator


def _records(rows):
    """The rows as dicts, and the separator if they come from a CSV file."""
    if not isinstance(rows, (str, os.PathLike)):
        if hasattr(rows, "reset_index"):
            # The index of a DataFrame can be a column of a model, by its name.
            levels = [name for name in rows.index.names if name is not None and name not in rows.columns]
            rows = rows.reset_index(levels) if levels else rows
        return rows.to_dict("records") if hasattr(rows, "to_dict") else list(rows), None
    if os.path.isdir(rows):
        raise ValueError(f"{rows} is a folder: name one of its files. {OTHER_FILES}")
    with open(rows, "rb") as file:
        if (start := file.read(4)) != b"PAR1":
            return _csv_records(rows, _decoded(start + file.read()))
    try:
        from pyarrow import parquet
    except ImportError:
        raise ValueError(f"{rows} is a Parquet file, which Python reads after: pip install pyarrow") from None
    return parquet.read_table(rows).to_pylist(), None


def _flat(record):
    """A list, such as an embedding, gives the columns NAME[0], NAME[1] and so on."""
    if not hasattr(record, "items"):
        raise ValueError("the model takes named columns: give a file, a DataFrame or a list of dicts")
    flat = {}
    for name, cell in record.items():
        if isinstance(cell, (list, np.ndarray)):
            flat.update({f"{name}[{index}]": item for index, item in enumerate(cell)})
        else:
            flat[name] = cell
    return flat


def _key_of(name, record, row):
    """A name may differ in its letter case, and in underscores for spaces."""
    exact = [key for key in record if _text(key) == _text(name)]
    alike = exact[:1] or [key for key in record if _folded(key) == _folded(name)]
    if not alike:
        raise ValueError(f"row {row + 1} has no column {name!r}, only {list(record)}")
    if len(alike) > 1:
        raise ValueError(f"the columns {alike} could all be {name!r}: rename the one that is meant")
    return alike[0]


def _cells(records, name):
    key = name
    for row, record in enumerate(records):
        if key not in record:
            key = _key_of(name, record, row)
        yield record[key]


def _decimal_of(records, columns, separator):
    """The first number that tells decides the decimal mark of a whole CSV file."""
    unclear = None
    names = [column["column"] for column in columns if column["kind"] == "number"]
    for text in (cell.strip() for name in names for cell in _cells(records, name)):
        if FRACTION_OR_THOUSANDS.fullmatch(text):
            if separator != "," or "," in text:
                unclear = text
        elif "," in text or "." in text:
            return "comma" if "," in text else "point"
    if unclear is not None:
        raise ValueError(f'{unclear!r} could be a fraction or thousands: give TrainedModel decimal="point" or "comma"')
    return "point"


def _column_inputs(records, column, decimal, missing):
    """A number or one of two categories takes one input; more categories take one each. NaN marks a skipped row."""
    name, texts, fill = column["column"], column["texts"], column.get("fill")
    exact = {text: index for index, text in enumerate(texts)}
    alike = {_category(text, "point"): index for text, index in exact.items()}
    inputs = np.zeros((len(records), len(texts) if column["kind"] == "texts" else 1))
    problems = []
    for row, cell in enumerate(_cells(records, name)):
        if cell is None:
            value = None
        else:
            value = exact.get(_text(cell), alike.get(_category(cell, decimal))) if texts else _number(cell, decimal)

        if value is None:
            # A training may read a text such as "1,200" or "5 %" as a number, so filling it would be wrong.
            is_gap = cell is None or _text(cell) in GAP_MARKS
            problems.append(f"column {name!r} of row {row + 1} holds {cell!r}, {_problem(is_gap, texts, decimal)}")
            if not (is_gap or texts) or (fill is None and missing == "refuse"):
                raise ValueError(problems[-1])
            value = exact[fill] if isinstance(fill, str) else fill

        if value is None:
            inputs[row] = math.nan
        elif column["kind"] == "texts":
            inputs[row, value] = 1
        else:
            inputs[row] = value
    if problems:
        outcome = "get no prediction" if fill is None else f"count as {fill!r}"
        warnings.warn(f"{problems[0]}. Such rows ({len(problems)}) {outcome}.")
    return inputs


def _problem(is_gap, texts, decimal):
    if is_gap:
        return "a missing value"
    if texts:
        return f"and the model knows only {texts}"
    return f"which is no plain number with a decimal {decimal}: fill or convert it"


def _warn_of_ticks(records, column, magnitude):
    """Earlier versions counted a duration in the unit of its file, which a timedelta no longer tells."""
    durations = [cell for cell in _cells(records, column["column"]) if isinstance(cell, datetime.timedelta)]
    if 0 < 100 * max((abs(cell.total_seconds()) for cell in durations), default=0) < magnitude:
        warnings.warn(f"{column['column']!r} is read in seconds, but the model's numbers are near {magnitude:.3g}")


def table_inputs(rows, encoding, decimal, missing):
    """The unscaled inputs, one line for each row. A row that is skipped has NaN in all of them."""
    records, separator = _records(rows)
    records = [_flat(record) for record in records]
    columns, scaling = encoding["columns"], encoding["features"]
    if decimal is None:
        decimal = "point" if separator is None else _decimal_of(records, columns, separator)
    inputs = np.hstack([_column_inputs(records, column, decimal, missing) for column in columns])
    inputs[np.isnan(inputs).any(axis=1)] = math.nan

    slot = 0
    for column in columns if scaling else []:
        _warn_of_ticks(records, column, max(abs(scaling["means"][slot]), scaling["deviations"][slot]))
        slot += len(column["texts"]) if column["kind"] == "texts" else 1
    return inputs
