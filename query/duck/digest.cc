#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <string>
#include <vector>

// digest_quantile(value, level) is a t-digest that counts equal values before it sorts any. DuckDB's approx_quantile
// sorts every row, although most measurements have few distinct values. Like that function, it ignores NaN and infinities.
// digest_state(value) is that digest as a text (docs/internals/format/digest.md). digest_union(state) makes one state
// of many, and digest_merge(state, level) their quantile.

extern "C" {
uint64_t duckdb_data_chunk_get_size(void *chunk);
uint64_t duckdb_data_chunk_get_column_count(void *chunk);
const char *duckdb_string_t_data(const void *text);
void *duckdb_data_chunk_get_vector(void *chunk, uint64_t column);
void *duckdb_vector_get_data(void *vector);
uint64_t *duckdb_vector_get_validity(void *vector);
void duckdb_vector_ensure_validity_writable(void *vector);
void duckdb_vector_assign_string_element_len(void *vector, uint64_t row, const char *text, uint64_t size);
void duckdb_aggregate_function_set_error(void *info, const char *text);
void *duckdb_create_aggregate_function();
void duckdb_destroy_aggregate_function(void **function);
void duckdb_aggregate_function_set_name(void *function, const char *name);
void duckdb_aggregate_function_add_parameter(void *function, void *type);
void duckdb_aggregate_function_set_return_type(void *function, void *type);
void duckdb_aggregate_function_set_functions(void *function, void *size, void *init, void *update, void *combine, void *finalize);
void duckdb_aggregate_function_set_destructor(void *function, void *destroy);
int duckdb_register_aggregate_function(void *connection, void *function);
}

namespace {

// A digest is exact up to maxDistinct values. Beyond that, it merges them into at most `compression` centroids.
constexpr size_t maxDistinct = 1024;
constexpr double compression = 300;

struct Count {
	double value;
	uint64_t rows; // 0 in an empty slot
};

struct Centroid {
	double mean, rows;
	bool mixed; // its rows have different values
};

// between does not overflow, and gives a where both are equal.
double between(double a, double b, double share) { return a == b ? a : std::min(std::max(a * (1 - share) + b * share, a), b); }

class Digest {
public:
	double level = 0;

	void add(double value, uint64_t rows) {
		Count *slot = find(value);
		if (slot->rows == 0) {
			if (2 * distinct == counts.size()) {
				makeRoom();
				slot = find(value);
			}
			slot->value = value, distinct++;
			least = std::min(least, value), most = std::max(most, value);
		}
		slot->rows += rows;
	}

	void add(const Digest &other) {
		for (const Count &c : other.counts)
			if (c.rows > 0)
				add(c.value, c.rows);
		level = other.level, least = std::min(least, other.least), most = std::max(most, other.most);
		addSorted(other.centroids);
	}

	// addState reports whether the text is a state.
	bool addState(const std::string &text) {
		std::vector<Centroid> mixed;
		for (char *at = const_cast<char *>(text.c_str()), *start = at; *at; start = at) {
			double value = strtod(start, &at) + 0.0;
			char mark = *at;
			double rows = at > start && (mark == '*' || mark == '~') ? strtod(at + 1, &at) : 1;
			if (at == start || (*at && *at != ' ') || !(rows >= 0 && rows <= 0x1p53) || rows != std::floor(rows))
				return false;
			if (!std::isfinite(value))
				continue;
			least = std::min(least, value), most = std::max(most, value);
			if (rows > 0 && mark == '~')
				mixed.push_back({value, rows, true});
			else if (rows > 0)
				add(value, rows);
		}
		std::sort(mixed.begin(), mixed.end(), byMean);
		addSorted(mixed);
		return true;
	}

	bool empty() const { return distinct == 0 && centroids.empty(); }

	std::string state() const {
		std::vector<Centroid> all = sorted();
		if (!centroids.empty()) { // it is not exact anyway, so it may be short
			all = compressed(all);
			all.insert(all.begin(), {least, 0, false});
			all.push_back({most, 0, false});
		}
		std::string text;
		char number[32];
		for (const Centroid &c : all) {
			text.append(text.empty() ? "" : " ").append(number, std::to_chars(number, std::end(number), c.mean).ptr);
			if (c.rows != 1)
				text.append(c.mixed ? "~" : "*").append(std::to_string(uint64_t(c.rows)));
		}
		return text;
	}

	// quantile interpolates between ranks. Equal values hold all their ranks, and a mixed centroid the one in its middle.
	double quantile() const {
		std::vector<Centroid> all = sorted();
		double last = rowsOf(all) - 1, wanted = level * last, before = 0, rank = 0, value = least;
		for (const Centroid &c : all) {
			double first = c.mixed ? before + (c.rows - 1) / 2 : before;
			if (wanted < first)
				return between(value, c.mean, (wanted - rank) / (first - rank));
			before += c.rows, rank = c.mixed ? first : before - 1, value = c.mean;
			if (wanted <= rank)
				return value;
		}
		return between(value, most, (wanted - rank) / (last - rank));
	}

private:
	// counts is a hash table that is at most half full. centroids are sorted.
	std::vector<Count> counts = std::vector<Count>(4);
	size_t distinct = 0;
	std::vector<Centroid> centroids;
	double least = INFINITY, most = -INFINITY;

	static bool byMean(const Centroid &a, const Centroid &b) { return a.mean < b.mean; }

	static double rowsOf(const std::vector<Centroid> &all) {
		double rows = 0;
		for (const Centroid &c : all)
			rows += c.rows;
		return rows;
	}

	void addSorted(const std::vector<Centroid> &more) {
		if (more.empty())
			return;
		centroids.insert(centroids.end(), more.begin(), more.end());
		std::inplace_merge(centroids.begin(), centroids.end() - more.size(), centroids.end(), byMean);
		compress();
	}

	Count *find(double value) {
		uint64_t bits;
		memcpy(&bits, &value, sizeof bits);
		size_t mask = counts.size() - 1, at = ((bits ^ bits >> 32) * 0x9E3779B97F4A7C15) >> 52;
		while (counts[at & mask].rows > 0 && counts[at & mask].value != value)
			at++;
		return &counts[at & mask];
	}

	void makeRoom() {
		if (distinct == maxDistinct) {
			compress();
			return;
		}
		std::vector<Count> old(2 * counts.size());
		old.swap(counts);
		for (const Count &c : old)
			if (c.rows > 0)
				*find(c.value) = c;
	}

	std::vector<Centroid> sorted() const {
		std::vector<Centroid> all;
		all.reserve(centroids.size() + distinct);
		all.assign(centroids.begin(), centroids.end());
		for (const Count &c : counts)
			if (c.rows > 0)
				all.push_back({c.value, double(c.rows), false});
		auto fresh = all.begin() + centroids.size();
		std::sort(fresh, all.end(), [](const Centroid &a, const Centroid &b) { return a.mean < b.mean; });
		std::inplace_merge(all.begin(), fresh, all.end(), byMean);
		return all;
	}

	// compress empties counts into centroids.
	void compress() {
		centroids = compressed(sorted());
		std::fill(counts.begin(), counts.end(), Count{});
		distinct = 0;
	}

	// compressed merges centroids, which may hold the fewer rows the nearer they are to either end.
	static std::vector<Centroid> compressed(const std::vector<Centroid> &all) {
		double rows = rowsOf(all), before = 0, limit = 0;
		std::vector<Centroid> centroids;
		for (const Centroid &c : all) {
			if (before + c.rows <= limit) {
				Centroid &into = centroids.back();
				into.rows += c.rows, into.mixed |= c.mixed || c.mean != into.mean;
				into.mean = between(into.mean, c.mean, c.rows / into.rows);
			} else {
				centroids.push_back(c);
				limit = rows * (1 + std::sin(std::min(std::asin(2 * before / rows - 1) + 2 * M_PI / compression, M_PI / 2))) / 2;
			}
			before += c.rows;
		}
		return centroids;
	}
};

// A state points to a Digest once it has a value. DuckDB catches the exception if there is no memory for that.
using State = Digest *;

Digest &digestOf(State *state) { return *state ? **state : *(*state = new Digest); }

uint64_t stateSize(void *) { return sizeof(State); }

void init(void *, State *state) { *state = nullptr; }

// Text has the layout of a string in a vector.
struct Text {
	uint32_t size;
	char rest[12];
};

bool addRow(Digest &d, double value) {
	if (std::isfinite(value))
		d.add(value + 0.0, 1); // -0 becomes 0
	return true;
}

bool addRow(Digest &d, const Text &state) { return d.addState({duckdb_string_t_data(&state), state.size}); }

template <typename Input> void update(void *info, void *chunk, State **states) {
	void *input = duckdb_data_chunk_get_vector(chunk, 0);
	auto values = static_cast<const Input *>(duckdb_vector_get_data(input));
	bool hasLevel = duckdb_data_chunk_get_column_count(chunk) > 1;
	auto levels = hasLevel ? static_cast<const double *>(duckdb_vector_get_data(duckdb_data_chunk_get_vector(chunk, 1))) : nullptr;
	const uint64_t *valid = duckdb_vector_get_validity(input);
	for (uint64_t i = 0, n = duckdb_data_chunk_get_size(chunk); i < n; i++) {
		if (valid && !(valid[i / 64] >> i % 64 & 1))
			continue;
		Digest &d = digestOf(states[i]);
		if (hasLevel)
			d.level = levels[i];
		if (!addRow(d, values[i]))
			return duckdb_aggregate_function_set_error(info, "percentile_of_digests takes only the results of percentile_digest");
	}
}

void combine(void *, State **sources, State **targets, uint64_t count) {
	for (uint64_t i = 0; i < count; i++)
		if (*sources[i])
			digestOf(targets[i]).add(**sources[i]);
}

void putQuantile(const Digest &d, void *result, uint64_t row) { static_cast<double *>(duckdb_vector_get_data(result))[row] = d.quantile(); }

void putState(const Digest &d, void *result, uint64_t row) {
	std::string text = d.state();
	duckdb_vector_assign_string_element_len(result, row, text.data(), text.size());
}

template <auto put> void finalize(void *, State **states, void *result, uint64_t count, uint64_t offset) {
	duckdb_vector_ensure_validity_writable(result);
	uint64_t *valid = duckdb_vector_get_validity(result);
	for (uint64_t i = 0, row = offset; i < count; i++, row++) {
		if (*states[i] && !(*states[i])->empty())
			put(**states[i], result, row);
		else
			valid[row / 64] &= ~(uint64_t(1) << row % 64);
	}
}

void destroy(State **states, uint64_t count) {
	for (uint64_t i = 0; i < count; i++) {
		delete *states[i];
		*states[i] = nullptr;
	}
}

template <typename Input, auto put> bool define(void *connection, const char *name, std::vector<void *> parameters, void *result) {
	void *f = duckdb_create_aggregate_function();
	duckdb_aggregate_function_set_name(f, name);
	for (void *type : parameters)
		duckdb_aggregate_function_add_parameter(f, type);
	duckdb_aggregate_function_set_return_type(f, result);
	duckdb_aggregate_function_set_functions(f, (void *)stateSize, (void *)init, (void *)update<Input>, (void *)combine, (void *)finalize<put>);
	duckdb_aggregate_function_set_destructor(f, (void *)destroy);
	bool done = duckdb_register_aggregate_function(connection, f) == 0;
	duckdb_destroy_aggregate_function(&f);
	return done;
}

}

// dorisgo_register_digest takes the types DOUBLE and VARCHAR, and reports whether it succeeded.
extern "C" bool dorisgo_register_digest(void *connection, void *number, void *text) {
	return define<double, putQuantile>(connection, "digest_quantile", {number, number}, number) &&
	       define<double, putState>(connection, "digest_state", {number}, text) &&
	       define<Text, putState>(connection, "digest_union", {text}, text) &&
	       define<Text, putQuantile>(connection, "digest_merge", {text, number}, number);
}
