/* The pure functions of scaler.h, which interpret the minimum, desired and maximum counts of tasks
 * or instances that AWS has reported. */
#include "scaler.h"

#include "base/number.h"

bool scaler_find_change(const struct scaler_reading *reading, enum capacity_aim aim,
                        uint32_t number, struct scaler_numbers *ret) {
    bool has_floor = reading->floor != NONE_INDEX;
    *ret = (struct scaler_numbers){NONE_INDEX, NONE_INDEX, NONE_INDEX};
    if (aim == CAPACITY_LOWERED) {
        if (has_floor && reading->floor > number) {
            ret->floor = number;
        }
        if (!reading->is_scaled && reading->desired > number) {
            ret->desired = number;
        }
    } else if (has_floor && (reading->floor < number || reading->desired < number)) {
        ret->floor = larger(reading->floor, number);
        /* Whenever the minimum (`floor`) or the maximum (`ceiling`) is written, AWS removes the
         * tasks or instances above the maximum. So raise the maximum too, if it is below the
         * desired count or the new minimum. */
        uint32_t most = larger(reading->desired, ret->floor);
        ret->ceiling = reading->ceiling < most ? most : NONE_INDEX;
    } else if (!has_floor && reading->desired < number) {
        ret->desired = number;
    }
    return ret->floor != NONE_INDEX || ret->desired != NONE_INDEX;
}

bool scaler_would_count_early(const struct scaler_reading *reading) {
    return reading->counts_early != NULL && reading->balancers == NULL &&
           reading->rehearsed > reading->desired;
}

enum error_code scaler_report_missing_number(const char *key, struct error *error) {
    return error_set(error, ERROR_PROTOCOL, "the answer has no number for %s", key);
}
