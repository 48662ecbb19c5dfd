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

from .units import require_same_unit

PANDAS_DURATION = re.compile(r"(-?\d{1,6}) days(?: \+?(\d\d):(\d\d):(\d\d(?:\.\d{1,9})?))?")
PLAIN_NUMBER = re.compile(r"[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d+)?", re.ASCII)
# Digits in groups, by the decimal mark. These rules and `_written_number` are those of src/ml/data/table/values.ts.
OTHER_GROUPS = r"[1-9]\d{0,2}(?:'\d{3})+|[1-9]\d{0,2}(?: \d{3})+"
GROUPED_NUMBERS = {
    "point": re.compile(r"([+-]?)([1-9]\d{0,2}(?:,\d{2,3})*,\d{3}|" + OTHER_GROUPS + r")((?:\.\d*)?)"),
    "comma": re.compile(r"([+-]?)([1-9]\d{0,2}(?:\.\d{3})+|" + OTHER_GROUPS + r")((?:,\d*)?)"),
}
SWAPPED_MARKS = str.maketrans(".,", ",.")
PLAIN_SIGNS = str.maketrans("−–’`", "--''")
FLOAT32_MAX = float(np.finfo(np.float32).max)
# The durations of a column are taken to lie between a millisecond and a century.
USUAL_SECONDS_MIN, USUAL_SECONDS_MAX = 1e-3, 3.2e9
TICKS_PER_SECOND = {"s": 1, "ms": 1e3, "us": 1e6, "ns": 1e9}
GAP_MARKS = frozenset(
    "? NA N/A n/a N.A. n.a. NaN nan NAN -nan -NaN null NULL Null <NA> #NA #N/A #DIV/0! #VALUE! #REF! #NAME? #NUM! "
    "#NULL! -".split()
)
# Among categories, these may be real values.
GAP_MARKS_OF_NUMBERS = frozenset("-- – — . .. * None none NONE".split())
# Those of src/ml/data/table/code-page.ts.
CODE_PAGES = "cp1252 cp1250 cp1251 cp1253 cp1254 cp1255 cp1256 cp1257 cp874 cp932 gb18030 cp949 cp950 mac_roman".split()
OTHER_FILES = "With Node and the npm package orrery, every file that a training takes is read."


def _text(cell):
    return " ".join(unicodedata.normalize("NFC", str(cell)).split())


def _folded(name):
    return re.sub(r"[\s_]+", " ", unicodedata.normalize("NFKC", _text(name)).lower())


def _number(cell, decimal):
    """None unless the cell is a number that fits float32, without groups of digits or a unit."""
    if isinstance(cell, datetime.timedelta):
        return cell.total_seconds()
    if isinstance(cell, datetime.date) and str(cell) != "NaT":
        time = cell if isinstance(cell, datetime.datetime) else datetime.datetime.combine(cell, datetime.time())
        return (time if time.tzinfo else time.replace(tzinfo=datetime.timezone.utc)).timestamp()
    text = _text(int(cell) if isinstance(cell, (bool, np.bool_)) else cell)
    if decimal == "comma" and isinstance(cell, str):
        text = text.translate(SWAPPED_MARKS)
    return float(text) if PLAIN_NUMBER.fullmatch(text) and abs(float(text)) <= FLOAT32_MAX else None


def _written_number(cell, decimal):
    """Also reads a number as people write it: 1,234.5, $12, 50% or (12), and pandas' 0 days 00:03:29."""
    if (plain := _number(cell, decimal)) is not None or not isinstance(cell, str):
        return plain
    if duration := PANDAS_DURATION.fullmatch(cell.strip()):
        return sum(seconds * float(part or 0) for seconds, part in zip((86400, 3600, 60, 1), duration.groups()))
    text = unicodedata.normalize("NFKC", cell).strip().translate(PLAIN_SIGNS)
    is_negative = text.startswith("(") and text.endswith(")")
    text = text[1:-1] if is_negative else text
    is_percent = text.endswith("%")
    text = text[:-1] if is_percent else text

    text = "".join("$" if unicodedata.category(letter) == "Sc" else letter for letter in text)
    text = re.sub(r" ?\$$", "", re.sub(r"^([+-]?)\$ ?", r"\1", text)).strip()
    if groups := GROUPED_NUMBERS[decimal].fullmatch(text):
        text = groups[1] + re.sub(r"[ ,.']", "", groups[2]) + groups[3]
    value = _number(text, decimal)
    return None if value is None else (-value if is_negative else value) / (100 if is_percent else 1)


def _category(cell, decimal):
    """Equal numbers, such as 1, 01 and 1.0, are one category, and so are yes, Yes and YES."""
    text = _text(cell).lower()
    if text in ("true", "false"):
        return text
    numbers = [] if re.search(r"\d{16}", text) else [_number(cell, decimal), _number(cell, "point")]
    return next((number for number in numbers if number is not None), text)


def _decoded(path, data, known_texts):
    """A file that is not Unicode has the code page in which most of the model's names and categories occur."""
    if data.startswith(b"\x1f\x8b"):
        data = gzip.decompress(data)
    codec = "utf-16" if data[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig"
    try:
        return data.decode(codec)
    except UnicodeDecodeError:
        known = {text.lower() for text in known_texts if not text.isascii()}

    def count_known(page):
        text = data.decode(page, "replace").lower()
        return sum(one in text for one in known)

    if codec != "utf-16" and count_known(codec) == 0:
        codec = max(CODE_PAGES, key=count_known)
    try:
        return data.decode(codec)
    except UnicodeDecodeError as error:
        line = len((error.object[: error.start].decode(error.encoding, "replace") + ".").splitlines())
        raise ValueError(f"{path}:{line} has a byte that does not fit its encoding: save the file as UTF-8") from None


def _csv_records(path, text):
    if not text.strip():
        raise ValueError(f"{path} is empty")
    if "\0" in text:
        raise ValueError(f"{path} is neither CSV nor Parquet: save it as one of them")
    first_line = re.match(r"[^\r\n]*", text.lstrip("\r\n")).group()
    separator = max(",;\t|", key=re.sub(r'"[^"]*"', "", first_line).count)
    reader = csv.reader(io.StringIO(text, newline=""), delimiter=separator)
    names = next((fields for fields in reader if "".join(fields).strip()), [])
    records, empty_lines = [], []
    for fields in reader:
        if not "".join(fields).strip():
            if len(fields) > 1:
                empty_lines.append(reader.line_num)
            continue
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
    if empty_lines:
        warnings.warn(f"Rows without any value are left out: {len(empty_lines)}, first at {path}:{empty_lines[0]}.")
    return records, separator


def _records(rows, known_texts):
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
            return _csv_records(rows, _decoded(rows, start + file.read(), known_texts))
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
        if "," not in text and "." not in text:
            continue
        marks = [mark for mark in ("point", "comma") if _written_number(text, mark) is not None]
        if len(marks) == 1:
            return marks[0]
        if marks and (separator != "," or "," in text):
            unclear = text
    if unclear is not None:
        raise ValueError(f'{unclear!r} could be a fraction or thousands: give TrainedModel decimal="point" or "comma"')
    return "point"


def _column_inputs(records, column, decimal, missing, ticks_per_second):
    """A number or one of two categories takes one input; more categories take one each. NaN marks a skipped row."""
    name, texts, fill = column["column"], column["texts"], column.get("fill")
    exact = {text: index for index, text in enumerate(texts)}
    alike = {_category(text, "point"): index for text, index in exact.items()}
    inputs = np.zeros((len(records), len(texts) if column["kind"] == "texts" else 1))
    filled, skipped = [], []
    for row, cell in enumerate(_cells(records, name)):
        if _is_null(cell):
            value = None
        elif texts:
            value = exact.get(_text(cell), alike.get(_category(cell, decimal)))
        elif isinstance(cell, datetime.timedelta):
            value = cell.total_seconds() * ticks_per_second
        else:
            value = _written_number(cell, decimal)

        if value is None:
            problem = f"column {name!r} of row {row + 1} holds {cell!r}, {_problem(cell, texts, decimal)}"
            if fill is not None and _is_gap(cell, texts):
                filled.append(problem)
                value = exact[fill] if isinstance(fill, str) else fill
            elif missing == "refuse":
                raise ValueError(problem)
            else:
                skipped.append(problem)

        if value is None:
            inputs[row] = math.nan
        elif column["kind"] == "texts":
            inputs[row, value] = 1
        else:
            inputs[row] = value
    for problems, outcome in ((filled, f"count as {fill!r}"), (skipped, "get no prediction")):
        if problems:
            warnings.warn(f"{problems[0]}. Such rows ({len(problems)}) {outcome}.")
    return inputs


def _is_null(cell):
    """Whether a cell is None, or one of the nulls of NumPy and pandas."""
    return not isinstance(cell, str) and str(cell) in ("None", "nan", "NaN", "NaT", "<NA>")


def _is_gap(cell, texts):
    text = _text(cell)
    return _is_null(cell) or text == "" or text in GAP_MARKS or (not texts and text in GAP_MARKS_OF_NUMBERS)


def _problem(cell, texts, decimal):
    if _is_gap(cell, texts):
        return "a missing value"
    if texts:
        return f"and the model knows only {texts}"
    return f"which is no number with a decimal {decimal}"


def _ticks_per_second(records, encoding, name, slot, version):
    """How many of the model's units make a second, by the rules of src/ml/data/table/earlier-model.ts."""
    duration = next((cell for cell in _cells(records, name) if isinstance(cell, datetime.timedelta)), None)
    recorded = {one["column"]: one["ticksPerSecond"] for one in encoding.get("durations", [])}
    if duration is None or name in recorded:
        return recorded.get(name, 1)

    scaling = encoding["features"]
    magnitude = max(abs(scaling["means"][slot]), scaling["deviations"][slot]) if scaling else 0
    unit = getattr(duration, "unit", None)
    if (version is not None or unit == "s") and magnitude < USUAL_SECONDS_MAX:
        return 1

    units = {1, TICKS_PER_SECOND[unit]} if unit in TICKS_PER_SECOND else TICKS_PER_SECOND.values()
    usual = [ticks for ticks in units if ticks * USUAL_SECONDS_MIN <= magnitude < ticks * USUAL_SECONDS_MAX]
    if len(usual) != 1:
        raise ValueError(
            f"this earlier model does not tell in which unit it counts the duration {name!r}: "
            "give the column as numbers, in the unit of the file that it learned from"
        )
    return usual[0]


def table_inputs(rows, encoding, decimal, missing, version=None, site=None, same_unit=()):
    """The unscaled inputs, one line for each row. A row that is skipped has NaN in all of them."""
    columns = encoding["columns"]
    known_texts = [text for column in columns for text in (column["column"], *column["texts"])]
    records, separator = _records(rows, known_texts)
    of_site = {} if site is None else {encoding["siteColumn"]: site}
    records = [{**_flat(record), **of_site} for record in records]
    if decimal is None:
        decimal = "point" if separator is None else _decimal_of(records, columns, separator)

    parts, slot = [], 0
    for column in columns:
        ticks = 1 if column["texts"] else _ticks_per_second(records, encoding, column["column"], slot, version)
        parts.append(_column_inputs(records, column, decimal, missing, ticks))
        if not column["texts"] and encoding["features"] and column["column"] not in same_unit:
            scale = (encoding["features"][key][slot] for key in ("means", "deviations"))
            own = parts[-1][:, 0]
            require_same_unit(column["column"], own[own != column.get("fill")], *scale)
        slot += parts[-1].shape[1]
    inputs = np.hstack(parts)
    inputs[np.isnan(inputs).any(axis=1)] = math.nan
    return inputs
