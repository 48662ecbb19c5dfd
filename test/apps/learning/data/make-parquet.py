"""Writes fixtures/parquet with PyArrow and pandas: each codec, each kind of column, partitions, and oversized files."""
import datetime
import json
import shutil
from decimal import Decimal
from pathlib import Path

import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq

OUT = Path(__file__).parent / "fixtures" / "parquet"
ROWS = range(12)
KINDS = ["abc"[row % 3] for row in ROWS]

(OUT / "codecs").mkdir(parents=True, exist_ok=True)
# Names that are numbers would pass for a row in a CSV file.
spectra = pa.table({"400": [row / 3 for row in ROWS], "410": [-row for row in ROWS], "kind": KINDS})
for at, codec in enumerate(["none", "snappy", "gzip", "brotli", "zstd", "lz4"]):
    pages = dict(data_page_version=f"{1 + at % 2}.0", row_group_size=7, store_schema=False)
    pq.write_table(spectra, OUT / "codecs" / f"{codec}.parquet", compression=codec, **pages)

columns = {
    "small": pa.array([row * 1e-9 for row in ROWS], pa.float32()),
    "half": pa.array(np.arange(12, dtype=np.float16) / 4),
    "large": pa.array([2**63 + row * 2**50 for row in ROWS], pa.uint64()),
    "price": [Decimal(row - 5) / 4 for row in ROWS],
    "smokes": [row % 2 == 1 for row in ROWS],
    "ward": pa.array([['1,5 "a";\nb', "süd"][row % 2] for row in ROWS]).dictionary_encode(),
    "vector": [[row, row + 0.5] for row in ROWS],
    "gaps": [{10: None, 11: float("nan")}.get(row, 2.0 * row) for row in ROWS],
    "day": [datetime.date(2020, 1, 1 + row % 2) for row in ROWS],
    "scan": [bytes([row, 255]) for row in ROWS],
    "visits": [[1] * row for row in ROWS],
    "home": [{"zip": row} for row in ROWS],
    "label": KINDS,
    "__index_level_0__": [7 * row for row in ROWS],
}
pq.write_table(pa.table(columns), OUT / "kinds.parquet", store_schema=False)

# A DataFrame with a column of each of pandas' types, and pandas' own values of it in frame.json.
frame = pd.DataFrame(
    {
        "patient": [f"{row // 2:03}" for row in ROWS],
        "visit": [2**53 + row for row in ROWS],
        "icd": ["250", "250.0", "007"] * 4,
        "region": ["NA", "EU"] * 6,
        "stage": pd.Categorical([1, 2, 10] * 4),
        "count": pd.array([None if row == 3 else row for row in ROWS], "Int64"),
        "smokes": pd.array([None if row == 4 else row % 3 == 0 for row in ROWS], "boolean"),
        "dose": [float("nan") if row == 5 else row / 7 for row in ROWS],
        "fee": [Decimal(row - 2) / 100 for row in ROWS],
        "stay": pd.to_timedelta([row * 43_201 for row in ROWS], "s"),
        "seen": pd.to_datetime([row * 190_000_001 - 10**9 for row in ROWS], unit="s"),
        "vector": [None if row == 6 else [row, row / 2] for row in ROWS],
        "label": ["ill", "well"] * 6,
    }
)
(OUT / "units").mkdir(exist_ok=True)
for unit in ["s", "ms", "us", "ns"]:
    times = frame[["stay", "seen"]].astype({"stay": f"timedelta64[{unit}]", "seen": f"datetime64[{unit}]"})
    table = pa.Table.from_pandas(times).replace_schema_metadata()
    pq.write_table(table, OUT / "units" / f"{unit}.parquet", use_deprecated_int96_timestamps=unit == "us")
frame.astype({"stay": "timedelta64[ns]"}).set_index(["patient", "visit"]).to_parquet(OUT / "frame.parquet")
frame[["dose", "label"]].rename_axis("number").to_parquet(OUT / "range.parquet")

seconds = {"stay": frame.stay.dt.total_seconds(), "seen": frame.seen.map(pd.Timestamp.timestamp)}
numbers = {name: frame[name].astype(float) for name in ["count", "smokes", "dose", "fee"]} | seconds
texts = {name: frame[name].astype(str) for name in ["patient", "visit", "icd", "region", "stage"]}
values = {name: [None if pd.isna(cell) else cell for cell in column] for name, column in (numbers | texts).items()}
(OUT / "frame.json").write_text(json.dumps(values) + "\n")

visits = frame[["dose", "label"]].fillna(0).assign(year=[2023] * 6 + [2024] * 6, ward=["a/b ü", "x=1", None] * 4)
shutil.rmtree(OUT / "visits.parquet", ignore_errors=True)
visits.to_parquet(OUT / "visits.parquet", partition_cols=["year", "ward"], basename_template="part-{i}.parquet")

# A few bytes each, which truly unpack to too many rows or values.
zeros = pa.array(np.zeros(1_000_000, np.int8))
for name, groups, column in [("rows", 11, zeros), ("items", 68, pa.FixedSizeListArray.from_arrays(zeros, 250_000))]:
    pages = dict(compression="zstd", max_rows_per_page=10**6, write_statistics=False, store_schema=False)
    table = pa.table({"x": pa.chunked_array([column] * groups)})
    pq.write_table(table, OUT / f"many-{name}.parquet", row_group_size=10**8, **pages)

# A file whose counts and sizes the tests raise.
plain = dict(compression="snappy", use_dictionary=False, write_statistics=False, store_schema=False)
pq.write_table(pa.table({"x": pa.nulls(20_000, pa.int32())}), OUT / "nulls.parquet", **plain)

# Periods of each frequency, before and after 1970, and how pandas prints them.
days = pd.Series(pd.to_datetime(["1968-11-29 23:59:58", "2024-02-26 05:06:07"] * 6))
periods = pd.DataFrame({unit: days.dt.to_period(unit) for unit in ["Y", "Q", "Q-MAR", "M", "W", "W-TUE", "B", "D", "h", "min", "s"]})
periods.assign(dose=ROWS, label=KINDS).to_parquet(OUT / "periods.parquet")
(OUT / "periods.json").write_text(json.dumps(periods[:2].astype(str).to_dict("list")) + "\n")

# More columns, and a longer name, than one byte can count. Only Arrow's schema tells the kinds of the last features.
wide = {f"x{at}": [row % 2 == 0 for row in ROWS] for at in range(256)} | {
    "stage": pa.array([1, 2, 10] * 4).dictionary_encode(),
    "stay": pa.array([1_500 * row for row in ROWS], pa.duration("ms")),
    "wait" * 70: pa.array([2_000_000 * row for row in ROWS], pa.duration("us")),
    "label": KINDS,
}
pq.write_table(pa.table(wide), OUT / "wide.parquet", compression="none", write_statistics=False)
