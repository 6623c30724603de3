/* What the status of a cluster or instance means. Pure. Source: the user guides of RDS and Aurora,
 * "Viewing instance status" and "Viewing DB cluster status". */
#ifndef RDS_HEALTH_H
#define RDS_HEALTH_H

/* A higher value is better. */
enum rds_health {
    RDS_FAILED, /* down until a person acts */
    RDS_BUSY,   /* down, but it will return by itself */
    RDS_USABLE
};

enum rds_health rds_health_of(const char *status);

#endif
