; Reads histories with Clojure's EDN reader, and asserts what Jepsen, Knossos and Elle require of their form.
; Prints the functions and micro-operations of each.
(require '[clojure.edn :as edn] '[clojure.java.io :as io])

(defn check-process [entries]
  (doseq [[call end] (partition-all 2 entries)]
    (assert (= :invoke (:type call)))
    (assert (#{:ok :fail :info} (:type end)))
    (assert (= :txn (:f call) (:f end)))
    (assert (= (map pop (:value call)) (map pop (:value end))))
    (assert (or (= :ok (:type end)) (= (:value call) (:value end)))))
  (assert (not-any? #(= :info (:type %)) (butlast entries))))

(defn check-steps [entries]
  (let [steps-of (fn [type] (mapcat :value (filter #(= type (:type %)) entries)))
        writes (for [[f k v] (steps-of :invoke) :when (not= :r f)] [k v])
        reads (for [[f k v] (steps-of :ok) :when (and (= :r f) v) item (if (vector? v) v [v])] [k item])]
    (assert (apply distinct? writes))
    (assert (apply = (map (comp class second) (steps-of :invoke))))
    (assert (seq reads))
    (assert (every? (set writes) reads))))

(doseq [path *command-line-args*]
  (let [history (mapv edn/read-string (line-seq (io/reader path)))
        clients (filter (comp integer? :process) history)]
    (assert (= (map :index history) (range (count history))))
    (assert (apply <= (map :time history)))
    (run! check-process (vals (group-by :process clients)))
    (check-steps clients)
    (apply println (sort (set (concat (map :f history) (map first (mapcat :value history))))))))
